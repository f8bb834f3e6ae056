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
 * The booted VMs of one {@link Runner}, and what the snapshot of the current VM holds.
 *
 * <p>Some settings, such as the number of CPUs, are fixed at boot. So the setup of the latest program selects the
 * <i>current</i> VM, which is booted when it is first used. A VM can go back to its initial state, right after the
 * boot, and to one snapshot.
 */
final class BootedVms {
    /**
     * The most VMs that stay booted. With two VMs, shrinking can try a setup that needs another VM, and then return to
     * the first VM without a boot.
     */
    private static final int MAX_VMS = 2;

    private final Vm.Image image;

    /** The runner's coverage, to which each boot adds. */
    private final BitSet coverage;

    /** The runner's {@link Runner#errorsBetweenPrograms}, to which each boot adds. */
    private final Set<ExecutorError> errorsBetweenPrograms;

    /** The VMs by their {@link Runner#bootSettings}, with the least recently used first. */
    private final Map<Call, Vm> vms = new LinkedHashMap<>();

    /** The setup of the latest program, which selects the current VM. */
    private Call currentSetup = Runner.DEFAULT_SETUP;

    /** The programs that had run to their end when the snapshot was taken; empty if there is no such snapshot. */
    private List<Program> snapshotPrograms = List.of();

    /** The outcome of the program that is paused in the snapshot, or null. */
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
        Call settings = Runner.bootSettings(currentSetup);
        // Removing the VM and putting it back makes it the most recently used.
        Vm vm = vms.remove(settings);
        if (vm == null) {
            vm = boot(settings);
        }
        vms.put(settings, vm);
        return vm;
    }

    /** Boots a VM. If there are too many, releases the least recently used one first. */
    private Vm boot(Call settings) {
        if (vms.size() == MAX_VMS) {
            Map.Entry<Call, Vm> oldest = vms.entrySet().iterator().next();
            image.release(oldest.getKey(), oldest.getValue());
            vms.remove(oldest.getKey());
        }
        Vm vm = image.boot(settings);
        coverage.or(vm.bootTrace().coverage());
        // The symbols are read from a running guest, so a crash at boot has to do without them.
        Symbols noSymbols = new Symbols("");
        Failure failure = Crashes.find(vm.bootTrace(), Failure.NO_CALL, noSymbols::stack);
        if (failure != null) {
            vm.close();
            throw new Runner.Crash(failure, vm.bootTrace().errors());
        }
        // The errors of a boot with the default settings are reported by Runner.bootErrors() instead.
        if (!settings.equals(Runner.DEFAULT_SETUP)) {
            errorsBetweenPrograms.addAll(vm.bootTrace().errors());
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

    /**
     * Takes a snapshot of a paused program.
     *
     * @param reusableOutcome what {@link #outcomePausedInSnapshot} returns from now on
     */
    void saveSnapshotOfPause(@Nullable Outcome reusableOutcome) {
        current().save();
        pausedOutcome = reusableOutcome;
    }

    /** The outcome of the program that is paused in the snapshot, or null. */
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

    /** Gives all VMs back to the image. */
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
