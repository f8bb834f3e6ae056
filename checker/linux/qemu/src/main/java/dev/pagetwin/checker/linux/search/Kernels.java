package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The kernel under test, and the one that it is compared with. Their images should keep VMs for the next user.
 *
 * @param features the features of the kernel under test
 */
public record Kernels(Capabilities features, Patch patch, Vm.Image tested, Vm.@Nullable Image base) {
    /** Whether there is a base to compare with. */
    public boolean compared() {
        return base != null;
    }

    /** Whether the instructions of a patch are known. */
    public boolean directed() {
        return !patch.changed().isEmpty();
    }

    /** Whether the plugin reads the same parts of both kernels' state. */
    boolean readAlike() {
        Vm.Image unpatched = base;
        return unpatched != null
                && Stream.of(Layout.Part.values()).allMatch(part -> tested.reads(part) == unpatched.reads(part));
    }
}
