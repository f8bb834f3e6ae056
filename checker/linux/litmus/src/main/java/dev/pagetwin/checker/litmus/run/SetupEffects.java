package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Folio;
import java.util.ArrayList;
import java.util.List;

/**
 * Watches all runs of a test program for settings that have had no effect, such as a swap device that no page was
 * written to. The user is told about such settings, because the test then does not exercise what its author intended.
 */
final class SetupEffects {
    private final Program program;

    /** Whether the test names a swap device explicitly. */
    private final boolean testChoosesSwapDevice;

    private boolean hasWrittenToSwap;

    /** Whether a zero-filled page was swapped out, which needs no I/O. */
    private boolean hasSwappedZeroes;

    private boolean hasLargeFolio;

    /** The number of runs in which an allocation was made to fail. */
    private int injectedRuns;

    SetupEffects(Program program, boolean testChoosesSwapDevice) {
        this.testChoosesSwapDevice = testChoosesSwapDevice;
        this.program = program;
    }

    /** Takes note of a call that has ended. */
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

    /**
     * A sentence for each setting that had no effect.
     *
     * @param injectedCallIndex the index of the call whose allocations are made to fail ({@code fail-nth=*}); negative
     *     if there is no such call
     */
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
