package dev.pagetwin.checker.csource.wasm;

import java.util.BitSet;
import run.endive.runtime.Instance;

/** Reads and writes the C variables of the {@link LineProbes} in one {@link WasmInstance}. */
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

    int lowestAddress() {
        return Math.min(stepsAddress, Math.min(lineAddress, addressOf(instance, "pt_ran")));
    }

    int remainingSteps() {
        return instance.memory().readInt(stepsAddress);
    }

    void setRemainingSteps(int steps) {
        instance.memory().writeI32(stepsAddress, steps);
    }

    String currentLocation() {
        return probes.locationOf(instance.memory().readInt(lineAddress));
    }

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
