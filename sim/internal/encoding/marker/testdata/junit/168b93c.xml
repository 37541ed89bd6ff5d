<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="default" tests="1" failures="0" errors="0">
    <testcase classname="default" name="all seeds"></testcase>
  </testsuite>
</testsuites>
