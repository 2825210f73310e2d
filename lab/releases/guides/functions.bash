# What the steps sh and let can call. The record uses these, so keep their meaning.

# block PAGE PATTERN: the lines of a release's page, from the first that matches to the end of its block.
block() {
  sed -En "/$2/,\$ { /^ *(\`\`\`|END)/q; p }" "$RELEASE"/{.,docs/tutorials,docs/how-to}/"$1".md 2>/dev/null | grep .
}

# Moves the files here from the guides' ports to free ones, and writes the sites' port into the file `port`.
# It lies below those that outgoing connections get.
free_ports() {
  until echo $((10000 + RANDOM % 22000)) >port && ! grep -qsi ":$(printf %04x "$(cat port)") " /proc/net/tcp{,6}; do :; done
  sed -i "s/port: 7443/port: $(cat port)/; s/port: 7444/port: 0/" ./*.yaml
}

# site NAME LINE...: prints a site's file.
site() {
  local keys=pki/sites/$1
  printf '%s\n' "coordinator: {host: 127.0.0.1, port: $(cat port 2>/dev/null || echo 7443)}" "home: $1-home" \
    "tls: {certificate: $keys/site.pem, key: $keys/site-key.pem, ca: $keys/ca.pem}" "${@:2}"
}

# await COMMAND...: repeats it until it succeeds.
await() {
  until "$@"; do sleep 0.2; done
}

# connected SITE...: waits for these sites.
connected() {
  for name; do await grep -q "site=$name connected" background.log; done
}

# answer KEY...: the value under these keys in the JSON that the last command printed.
answer() {
  python3 -c 'import functools, json, sys; print(functools.reduce(dict.__getitem__, sys.argv[1:], json.load(sys.stdin)))' "$@" <"$OUT"
}

# two_sites FILE DIRECTORY: gives each of two sites its own invented file of this name.
two_sites() {
  for name in north south; do install -D -m 644 "$INPUTS/$name/$1" "$2/$name/$1"; done
}

# served: the address of the server in the background, once it listens.
served() {
  await grep -q 'Try it at' background.log
  sed -n 's/.*Try it at //p' background.log
}

# run_python: runs its input as a script.
run_python() {
  cat >script.py
  test -s script.py # a mistake earlier in the pipe would otherwise pass
  python3 script.py
}

# run_java [MEMBERS]: runs its input as the body of a main method, with the imports that the pages name.
run_java() {
  {
    printf 'import %s;\n' 'io.tributary.client.*' 'io.tributary.client.predict.*' java.nio.file.Path
    echo "class Fragment { ${1:-} public static void main(String[] arguments) throws Exception { $(cat) } }"
  } >Fragment.java
  java Fragment.java
}

# These programs are over before the optimizing compiler pays.
java() {
  command java -XX:TieredStopAtLevel=1 "$@"
}

# cells NOTEBOOK: prints its code.
cells() {
  python3 -c 'import json, sys; print(*("".join(c["source"]) for c in json.load(sys.stdin)["cells"] if c["cell_type"] == "code"), sep="\n")' <"$1"
}
