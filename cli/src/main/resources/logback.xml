<!--
  One line an event, to standard error; standard output belongs to results. What a terminal would not
  show, or take for a command, becomes a question mark, whoever has said it.
-->
<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <charset>${sun.stderr.encoding:-UTF-8}</charset>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %replace(%msg%n%ex{short}){'(?!\r\n)[\p{C}\p{Zl}\p{Zp}&amp;&amp;[^\n\t]]', '?'}</pattern>
    </encoder>
  </appender>
  <logger name="org.nd4j" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <!-- Of clients that are simulated only errors are told: the rounds' table counts the others. -->
  <logger name="io.tributary.client" level="${tributary.client.log.level:-INHERITED}"/>
  <!-- An attack plays liars on purpose. -->
  <logger name="io.tributary.coordinator.job.BoundedSites" level="${tributary.bounds.log.level:-INHERITED}"/>
  <root level="${tributary.log.level:-WARN}">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
