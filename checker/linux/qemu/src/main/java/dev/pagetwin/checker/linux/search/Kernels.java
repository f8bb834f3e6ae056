package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The kernels of a search. Each job takes VMs and returns them, so the images should be pools. */
public record Kernels(Capabilities features, Patch patch, Vm.Image tested, Vm.@Nullable Image base) {
    public boolean hasBase() {
        return base != null;
    }

    public boolean hasChangedCode() {
        return !patch.changed().isEmpty();
    }

    /** Whether there is a base, and the QEMU plugin can read the same kernel structures in both kernels. */
    public boolean canReadSameStructures() {
        Vm.Image unpatched = base;
        return unpatched != null
                && Stream.of(Layout.Part.values())
                        .allMatch(part -> tested.reportsStatePart(part) == unpatched.reportsStatePart(part));
    }
}
