package dev.pagetwin.checker.csource.wasm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import run.endive.runtime.ByteArrayMemory;

/** Compiles and runs small C programs, and checks the results and traps that Java sees. */
@Needs({"clang-19", "wasm-ld-19"})
class WasmInstanceTest {
    private static final List<String> OPTIONS =
            List.of("--target=wasm32", "-O2", "-ffreestanding", "-Wno-implicit-function-declaration");

    @TempDir
    Path directory;

    private WasmInstance.ImportHandler outside = arguments -> arguments[0] + 1;

    private WasmInstance sandbox(String... c) throws SourceException, IOException {
        Clang clang = Clang.find();
        LineProbes lines = new LineProbes();
        Path source = Files.write(directory.resolve("guest.c"), List.of(c));
        Path counter = directory.resolve("counter.c");
        clang.compile(source, OPTIONS, lines, directory.resolve("guest.o"));
        Files.writeString(counter, lines.runtimeSource(0));
        clang.compile(counter, OPTIONS, null, directory.resolve("counter.o"));
        Path module = directory.resolve("guest.wasm");
        clang.link(
                List.of(directory.resolve("guest.o"), directory.resolve("counter.o")),
                List.of("--export=export", "--export=pt_steps", "--export=pt_line", "--export=pt_ran"),
                module);
        Map<String, WasmInstance.ImportHandler> answers = Map.of("outside", arguments -> outside.handle(arguments));
        return new WasmInstance(new WasmModule(Files.readAllBytes(module), lines), 4, answers, ByteArrayMemory::new);
    }

    @Test
    void callsExportsAndImports() throws Exception {
        assertThat(sandbox("int outside(int);", "int export(int a) { return 2 * outside(a); }")
                        .export("export")
                        .call(3))
                .isEqualTo(8);
    }

    @Test
    void abandonedNestedCallGivesBackItsStack() throws Exception {
        WasmInstance.Export export = sandbox("int outside(int, int *);", "int export(int a) { return outside(a, &a); }")
                .export("export");
        List<Long> nestedFrames = new ArrayList<>();
        outside = arguments -> {
            if (arguments[0] == 1) {
                nestedFrames.add(arguments[1]);
                throw new IllegalStateException("abandoned");
            }
            assertThatThrownBy(() -> export.call(1)).hasMessage("abandoned");
            assertThatThrownBy(() -> export.call(1)).hasMessage("abandoned");
            return arguments[1];
        };

        long outerFrame = export.call(0);

        assertThat(nestedFrames.get(1)).isEqualTo(nestedFrames.get(0)).isLessThan(outerFrame);
    }

    @Test
    void reportsAnOutOfBoundsAccessWithItsLine() throws Exception {
        WasmInstance.Export export = sandbox("int export(int *a)", "{", "\tint b = 1;", "\treturn b + *a;", "}")
                .export("export");
        assertThatThrownBy(() -> export.call(1 << 30))
                .isInstanceOf(Trap.class)
                .hasMessage("guest.c:4: out of bounds memory access, in export");
    }

    @Test
    void anInfiniteLoopTraps() throws Exception {
        WasmInstance.Export export = sandbox(
                        "int export(volatile int *a)", "{", "\twhile (!*a)", "\t\t;", "\treturn 7;", "}")
                .export("export");
        assertThatThrownBy(() -> export.call(8)).hasMessage("guest.c:3: did not return after 100000 lines, in export");
    }

    @Test
    void callingAnUndefinedFunctionTraps() throws Exception {
        WasmInstance.Export export = sandbox("int export(int a)", "{", "\treturn a ? nobody() : 5;", "}")
                .export("export");
        assertThat(export.call(0)).isEqualTo(5);
        assertThatThrownBy(() -> export.call(1))
                .hasMessage("guest.c:3: a call of nobody, which is undefined, in export");
    }

    @Test
    void reportsCompileErrorsVerbatim() {
        assertThatThrownBy(() -> sandbox("int call(int a) { return b; }"))
                .isInstanceOf(SourceException.class)
                .hasMessageContaining("guest.c:1:26: error: use of undeclared identifier 'b'");
    }
}
