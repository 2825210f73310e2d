@echo off
rem Runs Tributary from a checkout on Windows: builds it first if it was never built or a source is newer.
rem TRIBUTARY_MAVEN_ARGS has more arguments for that build, as for the script "tributary".
setlocal
set "root=%~dp0"
set "jdk="
if defined JAVA_HOME set "jdk=%JAVA_HOME%\bin\"
"%jdk%java.exe" -XX:TieredStopAtLevel=1 "%root%cli\src\main\assembly\UpToDate.java" "%root%." 2>nul
if not errorlevel 1 goto run

"%jdk%javac.exe" --release 25 -version >nul 2>&1
if errorlevel 1 (
  echo tributary: building needs a JDK: install JDK 25 or later, or set JAVA_HOME 1>&2
  exit /b 1
)
set "maven=%root%mvnw.cmd"
for %%m in (mvn.cmd) do if not "%%~$PATH:m"=="" set "maven=%%~$PATH:m"
set "profile="
if exist "%root%cli\target\tributary\lib\engine\nd4j-cuda-*.jar" set "profile=-Pcuda"
if exist "%root%cli\target\tributary\lib\engine\cuda-*-redist.jar" set "profile=-Pcuda -Pcuda-libraries"
pushd "%root%"
call "%maven%" -B -ntp -Dwheel.skip=true -Dmaven.test.skip=true %profile% %TRIBUTARY_MAVEN_ARGS% package 1>&2
if errorlevel 1 (
  echo tributary: the build failed; the reason is above 1>&2
  exit /b 1
)
echo built>cli\target\built
popd

:run
if not defined TRIBUTARY_COMMAND set "TRIBUTARY_COMMAND=%~0"
rem With "call", the arguments would be expanded twice.
"%root%cli\target\tributary\bin\tributary.cmd" %*
