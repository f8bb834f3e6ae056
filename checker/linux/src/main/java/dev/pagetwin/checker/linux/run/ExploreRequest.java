package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.explore.Root;
import dev.pagetwin.checker.target.BadInput;
import java.util.List;

/**
 * The options of a breadth-first search of a kernel.
 *
 * @param depth the number of calls after a root, at least 1
 * @param roots their names; empty for all
 */
public record ExploreRequest(int depth, List<String> roots) {
    /** Throws {@link BadInput} if a root does not exist. */
    public ExploreRequest {
        for (String name : roots) {
            if (!Root.names().contains(name)) {
                throw new BadInput("--root: found " + name + ", expected one of " + String.join(", ", Root.names()));
            }
        }
    }

    List<Root> rootsOn(Capabilities kernel) {
        return Root.all(kernel).stream()
                .filter(root -> roots.isEmpty() || roots.contains(root.name()))
                .toList();
    }
}
