package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The VMs of one {@link Runner}, one for each boot setup, booted on first use. Only the latest snapshot is remembered.
 * It is in the VM that was current then, and {@link #reset} forgets it.
 */
final class BootedVms {
    /** Shrinking may need a second VM. Keeping two avoids a boot on the way back to the first. */
    private static final int MAX_VMS = 2;

    private final Vm.Image image;

    /** Belongs to the runner, and each boot adds to it. */
    private final BitSet coverage;

    /** Shared with the runner. */
    private final Set<ExecutorError> errorsBetweenPrograms;

    /** The least recently used VM comes first. */
    private final Map<Call, Vm> vms = new LinkedHashMap<>();

    private Call currentSetup = Runner.DEFAULT_SETUP;

    /** The programs that had ended when the snapshot was taken; empty if there is no such snapshot. */
    private List<Program> snapshotPrograms = List.of();

    /** The result so far of the program that is paused in the snapshot; null if there is no such pause to reuse. */
    private @Nullable Outcome pausedOutcome;

    private @Nullable Symbols symbols;

    BootedVms(Vm.Image image, BitSet coverage, Set<ExecutorError> errorsBetweenPrograms) {
        this.image = image;
        this.coverage = coverage;
        this.errorsBetweenPrograms = errorsBetweenPrograms;
    }

    /** Unlike {@code reset}, leaves the VM's state as it is. */
    void select(Call setup) {
        currentSetup = setup;
    }

    void reset(Call setup) {
        currentSetup = setup;
        forgetSnapshot();
        current().reset();
    }

    Vm current() {
        Call bootSetup = Runner.bootSetup(currentSetup);
        // Removing the VM and putting it back makes it the most recently used.
        Vm vm = vms.remove(bootSetup);
        if (vm == null) {
            vm = boot(bootSetup);
        }
        vms.put(bootSetup, vm);
        return vm;
    }

    private Vm boot(Call bootSetup) {
        if (vms.size() == MAX_VMS) {
            Map.Entry<Call, Vm> oldest = vms.entrySet().iterator().next();
            image.release(oldest.getKey(), oldest.getValue());
            vms.remove(oldest.getKey());
        }
        Vm vm = image.boot(bootSetup);
        coverage.or(vm.bootTrace().coverage());
        // The symbols are read from a running guest, so a stack from a crash at boot cannot show function names.
        Symbols emptySymbolTable = new Symbols("");
        Failure failure = Crashes.find(vm.bootTrace(), Failure.NO_CALL, emptySymbolTable::stack);
        if (failure != null) {
            vm.close();
            throw new Runner.Crash(failure, vm.bootTrace().executorErrors());
        }
        // The errors of a boot with the default setup are reported by Runner.bootErrors() instead.
        if (!bootSetup.equals(Runner.DEFAULT_SETUP)) {
            errorsBetweenPrograms.addAll(vm.bootTrace().executorErrors());
        }
        return vm;
    }

    void saveSnapshotAfter(List<Program> programs) {
        current().save();
        snapshotPrograms = List.copyOf(programs);
    }

    boolean hasSnapshotAfter(List<Program> programs) {
        return !programs.isEmpty() && programs.equals(snapshotPrograms);
    }

    void saveSnapshotOfPause(Outcome outcome) {
        current().save();
        pausedOutcome = outcome;
    }

    @Nullable
    Outcome outcomePausedInSnapshot() {
        return pausedOutcome;
    }

    /** The first call resets the VM, so call this only when the guest's state is no longer needed. */
    Symbols symbols() {
        Symbols cached = symbols;
        if (cached == null) {
            reset(currentSetup);
            cached = new Symbols(image.symbols(current()));
            symbols = cached;
        }
        return cached;
    }

    void releaseAll() {
        vms.forEach(image::release);
        vms.clear();
        forgetSnapshot();
    }

    private void forgetSnapshot() {
        snapshotPrograms = List.of();
        pausedOutcome = null;
    }
}
