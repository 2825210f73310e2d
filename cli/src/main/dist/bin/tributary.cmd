@echo off
rem Starts one Tributary process on Windows. It needs Java 25 or later: in JAVA_HOME, or on the PATH.
rem The limits and settings are those that the script "tributary" beside it explains.
setlocal
for %%d in ("%~dp0..") do set "dist=%%~fd"
set "java=java"
if defined JAVA_HOME set "java=%JAVA_HOME%\bin\java.exe"
set "TRIBUTARY_TRIED="
rem Without these, Java warns of each library that loads native code or uses Unsafe.
set "access=--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow"
rem A Java before 25 refuses the first option.
"%java%" -XX:+UseCompactObjectHeaders -Xshare:off -version >nul 2>&1
if errorlevel 1 (
  echo tributary: no Java was found, or one that is too old: install Java 25 or later, or set JAVA_HOME 1>&2
  exit /b 1
)
if not defined TRIBUTARY_MEMORY set "TRIBUTARY_MEMORY=0"
if not defined TRIBUTARY_THREADS set "TRIBUTARY_THREADS=1"
set "OMP_NUM_THREADS=%TRIBUTARY_THREADS%"
set "limits=-XX:MaxRAMPercentage=75 -XX:MaxDirectMemorySize=128m --add-exports=java.base/jdk.internal.module=ALL-UNNAMED"
set "kernels=io.tributary.training.kernels.SimdKernels::*"
set "limits=%limits% -XX:CompileCommand=quiet -XX:CompileCommand=BackgroundCompilation,%kernels%,false"
set "limits=%limits% -XX:CompileCommand=CompileThresholdScaling,%kernels%,0.1 -XX:CompileCommand=dontinline,%kernels%"
if not defined GOMP_SPINCOUNT set "GOMP_SPINCOUNT=1000"
if not defined TRIBUTARY_COMMAND set "TRIBUTARY_COMMAND=%~0"
set "level=WARN"
for %%c in (simulate sweep reproduce) do if "%~1"=="%%c" set "limits=%limits% -Dtributary.client.log.level=ERROR"
if "%~1"=="coordinator" set "limits=-Xms32m -Xmx512m -XX:MaxDirectMemorySize=224m"
if "%~2"=="start" set "level=INFO"
if "%~2"=="join" set "level=INFO"
if defined TRIBUTARY_LOG_LEVEL set "level=%TRIBUTARY_LOG_LEVEL%"
set "main=io.tributary.cli.Main"
set "more="
if defined TRIBUTARY_MAIN set "main=%TRIBUTARY_MAIN%"
if defined TRIBUTARY_MAIN set "limits=%limits% %TRIBUTARY_LIMITS%"
if defined TRIBUTARY_MAIN if defined TRIBUTARY_CLASSES set "more=;%TRIBUTARY_CLASSES%"
set "TRIBUTARY_MAIN="
"%java%" -XX:+UseSerialGC %access% %limits% -Djava.awt.headless=true -Dorg.bytedeco.javacpp.maxbytes=%TRIBUTARY_MEMORY% -Dorg.bytedeco.javacpp.maxphysicalbytes=0 "-Dtributary.dist=%dist%" "-Dtributary.command=%TRIBUTARY_COMMAND%" -Dtributary.log.level=%level% %TRIBUTARY_JAVA_OPTS% -cp "%dist%\lib\*;%dist%\lib\engine\*%more%" %main% %*
exit /b %errorlevel%
