package dev.pagetwin.checker.csource.wasm;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;
import run.endive.compiler.MachineFactoryCompiler;
import run.endive.runtime.Instance;
import run.endive.runtime.Machine;
import run.endive.wasm.Parser;
import run.endive.wasm.types.FunctionImport;
import run.endive.wasm.types.FunctionType;

/** A WebAssembly module, translated to Java bytecode once. Any thread may instantiate it. */
public final class WasmModule {
    /** The name of the Java method that a WebAssembly function was translated to. The group is the function's index. */
    private static final Pattern TRANSLATED = Pattern.compile("func_(\\d+)");

    private final run.endive.wasm.WasmModule module;
    private final Function<Instance, Machine> machine;
    private final @Nullable LineProbes lineProbes;

    /**
     * Loads a module.
     *
     * @param wasm the output of wasm-ld
     * @param lines its line probes, or null if not instrumented
     */
    public WasmModule(byte[] wasm, @Nullable LineProbes lines) {
        this.module = Parser.parse(wasm);
        this.machine = MachineFactoryCompiler.builder(module).compile();
        this.lineProbes = lines;
    }

    run.endive.wasm.WasmModule module() {
        return module;
    }

    Function<Instance, Machine> machine() {
        return machine;
    }

    @Nullable
    LineProbes lineProbes() {
        return lineProbes;
    }

    /** An imported function. */
    record Import(String module, String name, FunctionType type) {}

    List<Import> imports() {
        List<Import> asked = new ArrayList<>();
        for (int i = 0; i < module.importSection().importCount(); i++) {
            if (module.importSection().getImport(i) instanceof FunctionImport imported) {
                asked.add(new Import(
                        imported.module(), imported.name(), module.typeSection().getType(imported.typeIndex())));
            }
        }
        return asked;
    }

    /** The names of the imported functions. */
    public List<String> importNames() {
        return imports().stream().map(Import::name).toList();
    }

    /** Whether the module exports something of this name. */
    public boolean hasExport(String name) {
        for (int i = 0; i < module.exportSection().exportCount(); i++) {
            if (module.exportSection().getExport(i).name().equals(name)) {
                return true;
            }
        }
        return false;
    }

    /** The C call stack of an exception, innermost first. pagetwin's own functions start with {@code pt_}. */
    List<String> callStackOf(Throwable thrown) {
        return Arrays.stream(thrown.getStackTrace())
                .map(frame -> TRANSLATED.matcher(frame.getMethodName()))
                .filter(Matcher::matches)
                .map(matcher -> Integer.parseInt(String.valueOf(matcher.group(1))))
                .distinct()
                .filter(number -> number >= module.importSection().importCount())
                .map(number -> module.nameSection() == null
                        ? null
                        : module.nameSection().nameOfFunction(number))
                .filter(Objects::nonNull)
                .map(String::valueOf)
                .filter(name -> !name.startsWith("pt_"))
                .toList();
    }
}
