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
 * Keeps the VMs in which one {@link Runner} runs its test programs, and remembers what the latest snapshot holds.
 *
 * <p>Each program begins with a <i>setup</i> call, which configures the guest. One part of it, the <i>boot setup</i>,
 * cannot change after the boot: for example, the number of CPUs. So different programs may need different VMs. The
 * <i>current</i> VM is the VM that suits the latest program. It is booted when it is first used.
 *
 * <p>A VM can go back to its initial state, right after the boot, and to one snapshot. A snapshot is taken either after
 * some programs have ended, or while a program is paused between two calls. This class describes only the latest
 * snapshot, which is in the VM that was current at that time. {@link #reset} forgets it.
 */
final class BootedVms {
    /**
     * The most VMs that stay booted. While a failing program is shrunk, a variant of it may need a second VM. Keeping
     * two VMs avoids a boot on the way back to the first.
     */
    private static final int MAX_VMS = 2;

    private final Vm.Image image;

    /** The kernel instructions that have run. The set belongs to the runner, and each boot adds to it. */
    private final BitSet coverage;

    /** The errors of our init process in the guest that belong to no test program. Also shared with the runner. */
    private final Set<ExecutorError> errorsBetweenPrograms;

    /** The VMs by their boot setup. The least recently used VM comes first. */
    private final Map<Call, Vm> vms = new LinkedHashMap<>();

    /** The setup of the latest program, which selects the current VM. */
    private Call currentSetup = Runner.DEFAULT_SETUP;

    /** The programs that had run to their end when the snapshot was taken; empty if there is no such snapshot. */
    private List<Program> snapshotPrograms = List.of();

    /** The result so far of the program that is paused in the snapshot; null if there is no such pause to reuse. */
    private @Nullable Outcome pausedOutcome;

    /** The kernel's symbols; null until they are first needed. */
    private @Nullable Symbols symbols;

    BootedVms(Vm.Image image, BitSet coverage, Set<ExecutorError> errorsBetweenPrograms) {
        this.image = image;
        this.coverage = coverage;
        this.errorsBetweenPrograms = errorsBetweenPrograms;
    }

    /** Makes the VM that suits a setup the current VM, and leaves that VM's state as it is. */
    void select(Call setup) {
        currentSetup = setup;
    }

    /** Makes the VM that suits a setup the current VM, and returns that VM to its initial state. */
    void reset(Call setup) {
        currentSetup = setup;
        forgetSnapshot();
        current().reset();
    }

    /** Returns the current VM, and boots it if necessary. */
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

    /** Boots a VM. If there are too many, releases the least recently used one first. */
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

    /** Takes a snapshot of the state that these programs have left. */
    void saveSnapshotAfter(List<Program> programs) {
        current().save();
        snapshotPrograms = List.copyOf(programs);
    }

    /** Whether the snapshot holds the state that these programs leave. */
    boolean hasSnapshotAfter(List<Program> programs) {
        return !programs.isEmpty() && programs.equals(snapshotPrograms);
    }

    /** Takes a snapshot of a paused program, and keeps its result so far, so that both can be reused. */
    void saveSnapshotOfPause(Outcome outcome) {
        current().save();
        pausedOutcome = outcome;
    }

    /** The result so far of the program that is paused in the snapshot; null if there is no such pause to reuse. */
    @Nullable
    Outcome outcomePausedInSnapshot() {
        return pausedOutcome;
    }

    /**
     * Returns the kernel's symbols. The first call resets the VM to read them, so call this only when the guest's state
     * is no longer needed, as after a crash.
     */
    Symbols symbols() {
        Symbols cached = symbols;
        if (cached == null) {
            reset(currentSetup);
            cached = new Symbols(image.symbols(current()));
            symbols = cached;
        }
        return cached;
    }

    /** Releases all VMs. The image closes them, or keeps them for reuse. */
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
