<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="student.c" tests="2" failures="1">
    <testcase classname="student.c" name="step 1, election"></testcase>
