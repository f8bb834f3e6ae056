package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.vm.Protocol.Request;
import dev.pagetwin.checker.linux.guest.vm.Protocol.Snapshot;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Boots a {@link QemuVm}, in three steps:
 *
 * <ol>
 *   <li>Start QEMU, and wait for the kernel to boot.
 *   <li>Warm the kernel up, and fill recently freed pages with known "stale" data, so that a test notices if it is
 *       given uninitialised memory. The result is the VM's initial state.
 *   <li>Save that state, and test that this QEMU's snapshots work. If they do not, the VM will return to earlier states
 *       by booting again.
 * </ol>
 *
 * <p>Two parts of pagetwin serve the requests that are sent here: its QEMU plugin, and the <em>executor</em>, which is
 * the guest's init process.
 */
final class QemuBoot {
    /**
     * A test program that only configures the guest, and makes no other call. It is used to warm the kernel up. The
     * warm-up should run as little kernel code as possible, because a bug that shows there cannot be reported with a
     * test program that reproduces it.
     */
    private static final Program EMPTY_PROGRAM = new Program(Call.of(CallType.SETUP), List.of());

    // The arguments of Request.SCRIBBLE, the request that overwrites free pages.
    private static final int SCRIBBLE_DATA = 0;
    private static final int SCRIBBLE_DATA_AND_TAGS = 1;

    /**
     * The results of a short run. They depend on memory, the clock, timers and interrupts, so two runs from one
     * snapshot give equal samples only if the snapshot restores all of those.
     */
    private record Sample(String completion, long runInstructions, long settleInstructions, Trace.End end) {}

    private QemuBoot() {}

    static QemuVm boot(VmConfig config) {
        Guest guest = bootAndWarmUp(config);
        String missing = guest.missingForSnapshots();
        if (missing != null) {
            // The plugin cannot write the stale tags in this QEMU. The executor has written them, but only to 8 MB.
            return new QemuVm(config, guest, "QEMU lacks " + missing + "; also, only 8 MB of free pages hold tags");
        }
        // The snapshots cannot be tested if the kernel has crashed during its boot. The caller sees the crash in the
        // boot trace.
        String snapshotProblem = guest.acceptsRequests() ? whySnapshotsFail(config, guest) : null;
        if (snapshotProblem == null) {
            return new QemuVm(config, guest, /* whyNoSnapshots= */ null);
        }
        // The failed test has left the guest in an unknown state, so boot a fresh guest.
        guest.close();
        return new QemuVm(config, bootAndWarmUp(config), "QEMU's snapshots failed their test: " + snapshotProblem);
    }

    /**
     * Boots a guest, and brings it to the initial state with three requests. The empty program turns swap on, and lets
     * the kernel make its one-time allocations. {@code SETTLE} lets the kernel finish its deferred work.
     * {@code SCRIBBLE} fills 8 MB of recently freed pages with stale data.
     */
    static Guest bootAndWarmUp(VmConfig config) {
        Guest guest = Guest.boot(config);
        // If this QEMU can take snapshots, the plugin puts the stale tags on free pages. Otherwise SCRIBBLE has to.
        boolean canTakeSnapshots = guest.missingForSnapshots() == null;
        int scribbleArgument = canTakeSnapshots ? SCRIBBLE_DATA : SCRIBBLE_DATA_AND_TAGS;
        for (byte[] request : List.of(
                RequestEncoder.run(EMPTY_PROGRAM, /* profile= */ false, /* pauseBeforeCall= */ Protocol.NO_CALL),
                RequestEncoder.request(Request.SETTLE),
                RequestEncoder.request(Request.SCRIBBLE, scribbleArgument))) {
            if (guest.acceptsRequests()) {
                guest.exchange(request, guest.bootTrace());
            }
        }
        return guest;
    }

    /** Saves the initial state and runs twice from it. Returns what went wrong, or null if snapshots work. */
    private static @Nullable String whySnapshotsFail(VmConfig config, Guest guest) {
        try {
            guest.send(RequestEncoder.request(Request.SAVE, Snapshot.INITIAL.ordinal()));
            QemuVm vm = new QemuVm(config, guest, /* whyNoSnapshots= */ null);
            Sample first = sample(vm, guest);
            Sample second = sample(vm, guest);
            return first.equals(second) ? null : "two runs from one snapshot differ";
        } catch (GuestException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /**
     * Runs the empty program, lets the kernel settle, and goes back to the initial state. Returns what was measured.
     */
    private static Sample sample(QemuVm vm, Guest guest) {
        Trace run = vm.run(EMPTY_PROGRAM, /* profile= */ false);
        Trace settled = guest.acceptsRequests() ? vm.settle() : run;
        vm.reset();
        // completion(0) is the result of the program's only call, the setup.
        return new Sample(
                String.valueOf(run.completion(0)), run.instructionCount(), settled.instructionCount(), settled.end());
    }
}
