package dev.pagetwin.checker.csource.wasm;

import java.util.BitSet;
import run.endive.runtime.Instance;

/**
 * Reads and writes the C variables of the {@link LineProbes} in one {@link WasmInstance}. The probes are inserted code
 * that runs at each source line. They keep their state in three variables:
 *
 * <ul>
 *   <li>{@code pt_steps} counts down the steps (lines and loop iterations) that the current call has left.
 *   <li>{@code pt_line} is the number of the current line.
 *   <li>{@code pt_ran} has a byte for each line, which is set when the line runs.
 * </ul>
 */
final class ProbeVariables {
    private final Instance instance;
    private final LineProbes probes;
    private final int stepsAddress;
    private final int lineAddress;

    ProbeVariables(Instance instance, LineProbes probes) {
        this.instance = instance;
        this.probes = probes;
        this.stepsAddress = addressOf(instance, "pt_steps");
        this.lineAddress = addressOf(instance, "pt_line");
    }

    private static int addressOf(Instance instance, String name) {
        return (int) instance.exports().global(name).getValue();
    }

    /** The lowest address of the three variables. */
    int lowestAddress() {
        return Math.min(stepsAddress, Math.min(lineAddress, addressOf(instance, "pt_ran")));
    }

    int remainingSteps() {
        return instance.memory().readInt(stepsAddress);
    }

    void setRemainingSteps(int steps) {
        instance.memory().writeI32(stepsAddress, steps);
    }

    /** The current line, such as {@code mteswap.c:57}; empty if no line has run yet. */
    String currentLocation() {
        return probes.locationOf(instance.memory().readInt(lineAddress));
    }

    /** Adds the numbers of the lines that have run to {@code executedLines}, and then forgets that they have run. */
    void moveExecutedLinesTo(BitSet executedLines) {
        byte[] lineFlags = instance.memory().readBytes(addressOf(instance, "pt_ran"), probes.size());
        // Lines are numbered from 1.
        for (int i = 1; i < lineFlags.length; i++) {
            if (lineFlags[i] != 0) {
                executedLines.set(i);
            }
        }
        forgetExecutedLines();
    }

    void forgetExecutedLines() {
        int flagsAddress = addressOf(instance, "pt_ran");
        instance.memory().fill((byte) 0, flagsAddress, flagsAddress + probes.size());
    }
}
