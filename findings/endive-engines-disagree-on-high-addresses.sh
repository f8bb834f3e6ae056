#!/bin/bash
# Java passes an address above 2 GiB, 0xC0000000L, to WebAssembly, which passes it to a host function.
# Expected: both engines of Endive give the host the same long.
# Actual: the interpreter passes 3221225472, and compiled code the sign-extended -1073741824. Cast every i32 to int, in
# both directions.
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

cat > a.wat <<'END'
(module (import "host" "see" (func $see (param i32)))
  (func (export "hand") (param i32) (call $see (local.get 0))))
END
node_modules/.bin/wasm-as a.wat -o a.wasm
cat > Run.java <<'END'
import java.util.List;
import run.endive.compiler.MachineFactoryCompiler;
import run.endive.runtime.HostFunction;
import run.endive.runtime.ImportValues;
import run.endive.runtime.Instance;
import run.endive.wasm.Parser;
import run.endive.wasm.types.FunctionType;
import run.endive.wasm.types.ValType;
class Run {
    public static void main(String[] args) {
        var type = FunctionType.of(List.of(ValType.I32), List.of());
        var see = new HostFunction("host", "see", type, (instance, values) -> {
            System.out.println(values[0]);
            return null;
        });
        var module = Instance.builder(Parser.parse(new java.io.File("a.wasm")))
            .withImportValues(ImportValues.builder().addFunction(see).build());
        if (args[0].equals("compiled")) module.withMachineFactory(MachineFactoryCompiler::compile);
        module.build().export("hand").apply(0xC0000000L);
    }
}
END
ls lib/runtime*
interpreted=$(java -cp 'lib/*' Run.java interpreted) compiled=$(java -cp 'lib/*' Run.java compiled)
echo "interpreted: $interpreted, compiled: $compiled"       # interpreted: 3221225472, compiled: -1073741824
test "$interpreted $compiled" = "3221225472 -1073741824"
