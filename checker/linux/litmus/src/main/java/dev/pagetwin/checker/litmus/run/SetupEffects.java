package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Folio;
import java.util.ArrayList;
import java.util.List;

/** Finds settings that had no effect in any run, so that the test does not exercise what its author intended. */
final class SetupEffects {
    private final Program program;

    private final boolean testChoosesSwapDevice;

    private boolean hasWrittenToSwap;

    /** Whether a zero-filled page was swapped out, which needs no I/O. */
    private boolean hasSwappedZeroes;

    private boolean hasLargeFolio;

    private int injectedRuns;

    SetupEffects(Program program, boolean testChoosesSwapDevice) {
        this.testChoosesSwapDevice = testChoosesSwapDevice;
        this.program = program;
    }

    void add(CallCounters counters, Machine m) {
        hasWrittenToSwap |= counters.hasCounted(CallCounters.PAGES_WRITTEN);
        hasSwappedZeroes |= counters.hasCounted(CallCounters.ZERO_FILLED_PAGES_SWAPPED);
        hasLargeFolio |= m.folios().any(Folio::large);
    }

    void countRunWithInjectedFailure() {
        injectedRuns++;
    }

    int injectedRuns() {
        return injectedRuns;
    }

    /** {@code injectedCallIndex} is that of the call with {@code fail-nth=*}, or negative. */
    List<String> notes(int injectedCallIndex) {
        Call setup = program.setup();
        List<String> notes = new ArrayList<>();
        if (!hasWrittenToSwap && (testChoosesSwapDevice || hasSwappedZeroes)) {
            String subject = testChoosesSwapDevice
                    ? "setup swap=" + setup.valueText(Arg.SWAP) + " had no effect: "
                    : "the swap device saw no I/O: ";
            notes.add(subject
                    + (hasSwappedZeroes
                            ? "a page with zero data needs no I/O, so store data in it"
                            : "no page was written to swap"));
        }
        if (setup.has(Arg.ORDER) && !hasLargeFolio) {
            notes.add("setup order=" + setup.valueText(Arg.ORDER) + " had no effect: no large folio was allocated");
        }
        if (setup.has(Arg.CPUS) && !program.uses(Arg.RACE)) {
            notes.add("setup cpus=2 had no effect: no call has race=");
        }
        if (injectedCallIndex >= 0 && injectedRuns == 0) {
            notes.add("fail-nth=* had no effect: no allocation of "
                    + program.calls().get(injectedCallIndex).type().text() + " can fail in the model");
        }
        return notes;
    }
}
