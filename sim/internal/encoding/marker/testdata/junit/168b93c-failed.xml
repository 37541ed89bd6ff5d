<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="canary" tests="1" failures="1" errors="0">
    <testcase classname="canary" name="durability at sent">
      <failure type="violation" message="n1 asks for votes in term 1, but its disk holds term 0 and no vote"><![CDATA[
