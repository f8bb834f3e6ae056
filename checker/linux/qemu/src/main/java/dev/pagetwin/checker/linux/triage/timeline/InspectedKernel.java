package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Runner;
import java.util.List;

/** {@code whyNotFullyReadable} is empty if the plugin can read all of the kernel's state. */
public record InspectedKernel(Runner runner, String whyNotFullyReadable) {
    public static InspectedKernel of(Runner runner, VmConfig vm) {
        if (!vm.isMonitored()) {
            return new InspectedKernel(runner, "the kernel runs with " + VmConfig.NO_MONITORS);
        }
        List<String> missing = vm.layout().missing(Layout.Part.SAVED_TAGS);
        return new InspectedKernel(runner, missing.isEmpty() ? "" : "found no " + missing.get(0) + " in this kernel");
    }

    boolean isFullyReadable() {
        return whyNotFullyReadable.isEmpty();
    }
}
