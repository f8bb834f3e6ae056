package dev.pagetwin.checker.csource.wasm;

import dev.pagetwin.checker.common.stop.Unsupported;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import run.endive.runtime.ExportFunction;
import run.endive.runtime.GlobalInstance;
import run.endive.runtime.HostFunction;
import run.endive.runtime.ImportFunction;
import run.endive.runtime.ImportValues;
import run.endive.runtime.Instance;
import run.endive.runtime.Memory;
import run.endive.wasm.WasmEngineException;
import run.endive.wasm.types.MemoryLimits;

/** An instance of a WebAssembly module. It can access only its own memory and the given imports. Not thread-safe. */
public final class WasmInstance {
    /** The Java implementation of a function that C imports. */
    @FunctionalInterface
    public interface ImportHandler {
        /**
         * Handles a call from C.
         *
         * @param arguments the arguments; 32-bit values are sign-extended
         * @return the result, truncated to the C type; a {@code _Bool} must be 0 or 1
         */
        long to(long[] arguments);
    }

    /** An exported C function. */
    @FunctionalInterface
    public interface Export {
        /**
         * Calls the function.
         *
         * @return its result, or 0 if void
         * @throws Trap if it crashes or exceeds the step limit
         */
        long call(long... arguments);
    }

    private static final long[] NOTHING = {};
    private static final ImportHandler UNKNOWN = arguments -> 0;

    private final WasmModule code;
    private final Instance instance;
    private final @Nullable GlobalInstance stackPointer;
    private final int steps;
    private final int line;
    private @Nullable BitSet trace;
    private boolean inspecting;

    /**
     * Instantiates a module.
     *
     * @param pages the fixed memory size, in 64 KiB pages
     * @param answers import implementations by name; calling any other import traps
     * @param memory creates the memory
     */
    public WasmInstance(
            WasmModule code, int pages, Map<String, ImportHandler> answers, Function<MemoryLimits, Memory> memory) {
        this.code = code;
        List<ImportFunction> host = new ArrayList<>();
        for (WasmModule.Import imported : code.imports()) {
            ImportHandler answer = answers.getOrDefault(imported.name(), UNKNOWN);
            boolean returns = !imported.type().returns().isEmpty();
            host.add(new HostFunction(imported.module(), imported.name(), imported.type(), (caller, arguments) -> {
                if (answer == UNKNOWN) {
                    throw new Trap("a call of " + imported.name() + ", which is undefined");
                }
                long value = answer.to(arguments);
                return returns ? new long[] {value} : NOTHING;
            }));
        }
        this.instance = Instance.builder(code.module())
                .withImportValues(ImportValues.builder().withFunctions(host).build())
                .withMemoryLimits(new MemoryLimits(pages, pages))
                .withMemoryFactory(memory)
                .withMachineFactory(code.machine())
                .build();
        this.stackPointer = code.has("__stack_pointer") ? instance.exports().global("__stack_pointer") : null;
        this.steps = code.lines() == null ? 0 : address("pt_steps");
        this.line = code.lines() == null ? 0 : address("pt_line");
    }

    public Memory memory() {
        return instance.memory();
    }

    /** The address of an exported C variable or linker symbol, such as {@code __data_end}. */
    public int address(String name) {
        return (int) instance.exports().global(name).getValue();
    }

    /** The end address of the C globals, excluding those of the line probes. */
    public int variablesEnd() {
        int end = address("__data_end");
        return steps == 0 ? end : Math.min(end, Math.min(steps, Math.min(line, address("pt_ran"))));
    }

    /** An exported function. The host may call it while another call is suspended in an import or a memory access. */
    public Export export(String name) {
        ExportFunction function = instance.export(name);
        return arguments -> call(function, arguments);
    }

    /** However the call ends, a suspended one gets back its stack pointer and its remaining steps. */
    private long call(ExportFunction function, long[] arguments) {
        long outerStack = stackPointer == null ? 0 : stackPointer.getValue();
        int outerSteps = 0;
        if (steps != 0) {
            outerSteps = memory().readInt(steps);
            memory().writeI32(steps, LineProbes.STEPS);
        }
        try {
            long[] result = function.apply(arguments);
            return result == null || result.length == 0 ? 0 : result[0];
        } catch (WasmEngineException e) {
            throw toTrap(e);
        } catch (Trap e) {
            // The trap of a nested call has its line already.
            throw e.getCause() instanceof Trap || e.getCause() instanceof WasmEngineException ? e : toTrap(e);
        } catch (Unsupported e) {
            throw new Unsupported(List.of(
                    String.valueOf(toTrap(e).getMessage()),
                    "INCONCLUSIVE: this is a limit of pagetwin's stubs, and may be valid in the kernel"));
        } finally {
            if (stackPointer != null) {
                stackPointer.setValue(outerStack);
            }
            if (steps != 0) {
                memory().writeI32(steps, outerSteps);
                note();
            }
        }
    }

    /** Records executed line probes in {@code to}; null turns that off. Returns the previous set. */
    public @Nullable BitSet trace(@Nullable BitSet to) {
        BitSet was = trace;
        trace = to;
        if (to != null) {
            clear();
        }
        return was;
    }

    /** Runs calls that only read the C's state for the checker: they count for neither trace nor coverage. */
    public void inspect(Runnable calls) {
        BitSet was = trace(null);
        inspecting = true;
        try {
            calls.run();
        } finally {
            inspecting = false;
            trace(was);
        }
    }

    /** Whether {@link #inspect} is running. */
    public boolean isInspecting() {
        return inspecting;
    }

    private void clear() {
        int flagsAddress = address("pt_ran");
        memory().fill((byte) 0, flagsAddress, flagsAddress + lineCount());
    }

    private int lineCount() {
        LineProbes lines = code.lines();
        return lines == null ? 0 : lines.size();
    }

    private void note() {
        BitSet to = trace;
        if (to != null) {
            byte[] lineFlags = memory().readBytes(address("pt_ran"), lineCount());
            for (int i = 1; i < lineFlags.length; i++) {
                if (lineFlags[i] != 0) {
                    to.set(i);
                }
            }
            clear();
        }
    }

    private Trap toTrap(RuntimeException e) {
        LineProbes lines = code.lines();
        boolean endless = steps != 0 && memory().readInt(steps) == 0;
        String reason = endless
                ? "did not return after " + LineProbes.STEPS + " lines"
                : String.valueOf(e.getMessage()).replaceFirst("^(out of bounds memory access):.*", "$1");
        String place = lines == null ? "" : lines.place(memory().readInt(line));
        List<String> functions = code.functions(e);
        return new Trap(
                (place.isEmpty() ? "" : place + ": ")
                        + reason
                        + (functions.isEmpty() ? "" : ", in " + String.join(" < ", functions)),
                e);
    }
}
