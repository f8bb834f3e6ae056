package dev.pagetwin.checker.csource.wasm;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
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

/**
 * Compiled C code, which Endive translates to Java bytecode once. Any thread may create a {@link WasmInstance} of it.
 */
public final class WasmModule {
    /** The name of the Java method that a WebAssembly function was translated to. */
    private static final Pattern TRANSLATED_METHOD = Pattern.compile("func_(\\d+)");

    private final run.endive.wasm.WasmModule module;
    /** Gives an instance its {@link Machine}, which is the engine's name for the translated code. */
    private final Function<Instance, Machine> machine;

    private final @Nullable LineProbes lineProbes;

    /** {@code wasm} is the output of wasm-ld. {@code lines} is null if it has no probes. */
    public WasmModule(byte[] wasm, @Nullable LineProbes lines) {
        this.module = Parser.parse(wasm);
        this.machine = MachineFactoryCompiler.builder(module).compile();
        this.lineProbes = lines;
    }

    run.endive.wasm.WasmModule parsedBinary() {
        return module;
    }

    Function<Instance, Machine> machine() {
        return machine;
    }

    @Nullable
    LineProbes lineProbes() {
        return lineProbes;
    }

    record Import(String module, String name, FunctionType type) {}

    List<Import> imports() {
        List<Import> functions = new ArrayList<>();
        for (int i = 0; i < module.importSection().importCount(); i++) {
            if (module.importSection().getImport(i) instanceof FunctionImport imported) {
                functions.add(new Import(
                        imported.module(), imported.name(), module.typeSection().getType(imported.typeIndex())));
            }
        }
        return functions;
    }

    public List<String> importNames() {
        return imports().stream().map(Import::name).toList();
    }

    public boolean hasExport(String name) {
        for (int i = 0; i < module.exportSection().exportCount(); i++) {
            if (module.exportSection().getExport(i).name().equals(name)) {
                return true;
            }
        }
        return false;
    }

    /** The C functions in a stack trace, innermost first and each once, without imports and {@code pt_} functions. */
    List<String> callStackOf(Throwable thrown) {
        List<Integer> functionIndexes = Arrays.stream(thrown.getStackTrace())
                .map(frame -> TRANSLATED_METHOD.matcher(frame.getMethodName()))
                .filter(Matcher::matches)
                .map(matcher -> Integer.parseInt(String.valueOf(matcher.group(1))))
                .distinct()
                .toList();
        List<String> names = new ArrayList<>();
        for (int index : functionIndexes) {
            // WebAssembly gives the lowest function indexes to the imports.
            boolean isImport = index < module.importSection().importCount();
            if (isImport || module.nameSection() == null) {
                continue;
            }
            String name = module.nameSection().nameOfFunction(index);
            if (name != null && !name.startsWith("pt_")) {
                names.add(name);
            }
        }
        return List.copyOf(names);
    }
}
