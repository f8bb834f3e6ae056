#!/bin/bash
# Endive translates WebAssembly to Java bytecode, which the JIT then compiles.
# Expected: a long function gets as fast as a short one that does the same work.
# Actual: it stays slow: HotSpot silently interprets any method of more than 8,000 bytes. Inlining in C produces such
# functions. -XX:-DontCompileHugeMethods lifts the limit.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
cat > pom.xml <<END
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<dependencies>
$(printf '<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n' \
    run.endive runtime 1.0.0  run.endive compiler 1.0.0)
</dependencies></project>
END
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib
npm install --silent --no-audit --no-fund binaryen@132.0.0

{   # a loop whose turn tests 700 numbers: 16 KB of WebAssembly
    echo '(module (func (export "run") (param $i i32) (result i32) (local $sum i32) (loop $turn'
    for i in $(seq 700); do
        echo "(if (i32.eq (i32.and (local.get \$i) (i32.const 1023)) (i32.const $i))
            (then (local.set \$sum (i32.add (local.get \$sum) (i32.const $i)))))"
    done
    echo '(br_if $turn (local.tee $i (i32.sub (local.get $i) (i32.const 1))))) (local.get $sum)))'
} > a.wat
node_modules/.bin/wasm-as a.wat -o a.wasm
cat > Run.java <<'END'
import run.endive.compiler.MachineFactoryCompiler;
import run.endive.runtime.Instance;
import run.endive.wasm.Parser;
class Run {
    public static void main(String[] args) {
        var run = Instance.builder(Parser.parse(new java.io.File("a.wasm")))
            .withMachineFactory(MachineFactoryCompiler::compile).build().export("run");
        long start = System.nanoTime();
        for (int call = 0; call < 1_000; call++) run.apply(100);
        System.out.println("1,000 calls took " + (System.nanoTime() - start) / 1_000_000 + " ms");
    }
}
END
try() {
    java -XX:+PrintCompilation "$@" -cp 'lib/*' Run.java > log
    grep 'calls took' log
    grep -c 'MachineFuncGroup_0::func_0 ' log || true
}
java -version 2>&1 | head -1; ls lib/compiler*
plain=$(try) lifted=$(try -XX:-DontCompileHugeMethods)
echo "$plain times compiled"                                    # 0 times compiled
echo "with -XX:-DontCompileHugeMethods: $lifted times compiled" # 3
test "${plain##*$'\n'}" = 0 -a "${lifted##*$'\n'}" -gt 0
