package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.vm.Protocol.Request;
import dev.pagetwin.checker.linux.guest.vm.Protocol.Snapshot;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Boots and warms up a {@link QemuVm}, and fills freed pages with stale data, so that a test notices uninitialised
 * memory. If snapshots then fail their test, the VM returns to earlier states by booting again.
 */
final class QemuBoot {
    /** The warm-up should run little kernel code, because a bug there has no program that reproduces it. */
    private static final Program EMPTY_PROGRAM = new Program(Call.of(CallType.SETUP), List.of());

    private static final int SCRIBBLE_DATA = 0;
    private static final int SCRIBBLE_DATA_AND_TAGS = 1;

    /** Two runs from a snapshot give equal samples only if it restores memory, clock, timers and interrupts. */
    private record Sample(String completion, long runInstructions, long settleInstructions, Trace.End end) {}

    private QemuBoot() {}

    static QemuVm boot(VmConfig config) {
        Guest guest = bootAndWarmUp(config);
        String missing = guest.missingForSnapshots();
        if (missing != null) {
            // The plugin cannot write the stale tags in this QEMU, and the executor writes them only to 8 MB.
            return new QemuVm(config, guest, "QEMU lacks " + missing + "; also, only 8 MB of free pages hold tags");
        }
        // After a crash at boot, which the caller sees in the boot trace, snapshots cannot be tested.
        String snapshotProblem = guest.acceptsRequests() ? whySnapshotsFail(config, guest) : null;
        if (snapshotProblem == null) {
            return new QemuVm(config, guest, /* whyNoSnapshots= */ null);
        }
        // The failed test has left the guest in an unknown state, so boot a fresh guest.
        guest.close();
        return new QemuVm(config, bootAndWarmUp(config), "QEMU's snapshots failed their test: " + snapshotProblem);
    }

    /** The empty program turns swap on, and lets the kernel make its one-time allocations. */
    static Guest bootAndWarmUp(VmConfig config) {
        Guest guest = Guest.boot(config);
        // If this QEMU can take snapshots, the plugin puts the stale tags on free pages.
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

    /** Saves the initial state and runs twice from it. Returns null if snapshots work. */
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

    private static Sample sample(QemuVm vm, Guest guest) {
        Trace run = vm.run(EMPTY_PROGRAM, /* profile= */ false);
        Trace settled = guest.acceptsRequests() ? vm.settle() : run;
        vm.reset();
        return new Sample(
                String.valueOf(run.completion(0)), run.instructionCount(), settled.instructionCount(), settled.end());
    }
}
