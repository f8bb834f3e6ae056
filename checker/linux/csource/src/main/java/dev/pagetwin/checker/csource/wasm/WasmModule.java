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
 * Holds C code that was compiled to WebAssembly, ready to run in the JVM. The engine, Endive, translates the module to
 * Java bytecode once. After that, any thread may create a {@link WasmInstance} of it.
 */
public final class WasmModule {
    /** The name of the Java method that a WebAssembly function was translated to. The group is the function's index. */
    private static final Pattern TRANSLATED_METHOD = Pattern.compile("func_(\\d+)");

    private final run.endive.wasm.WasmModule module;
    /** Gives an instance its {@link Machine}, which is the engine's name for the translated code. */
    private final Function<Instance, Machine> machine;

    private final @Nullable LineProbes lineProbes;

    /**
     * Loads a module.
     *
     * @param wasm the output of wasm-ld
     * @param lines describes the calls that were inserted into the code to record each executed source line; null if
     *     none were inserted
     */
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

    /** An imported function. */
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

    /**
     * The names of the C functions in the stack trace of an exception, innermost first, each only once. Imports are
     * left out, and so are pagetwin's own C functions, whose names start with {@code pt_}.
     */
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
