package dev.pagetwin.checker.linux.triage.debug;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The functions that one call enters, on a kernel and on its base. Equal stacks are merged and counted. */
final class CallTree {
    /** The root of what runs outside the call's own context. Such work depends on timing, so it is never compared. */
    static final String ELSEWHERE = "[other threads and interrupts]";

    private final String name;
    private final List<CallTree> callees = new ArrayList<>();
    private int patchedCount;
    private int baseCount;

    /** The index for the next callee that only the base enters: after those that the base has entered so far. */
    private int nextBaseIndex;

    private CallTree(String name) {
        this.name = name;
    }

    /** Merges the stacks of both kernels, each with its outermost function first. Without a base, give the same stacks twice. */
    static CallTree of(List<List<String>> patched, List<List<String>> base) {
        CallTree root = new CallTree("");
        for (List<String> stack : patched) {
            root.nodeOf(stack, /* onBase= */ false).patchedCount++;
        }
        for (List<String> stack : base) {
            root.nodeOf(stack, /* onBase= */ true).baseCount++;
        }
        root.callees.sort(Comparator.comparing(CallTree::isElsewhere));
        return root;
    }

    private boolean isElsewhere() {
        return name.equals(ELSEWHERE);
    }

    /** Finds or adds the node at the end of a stack. */
    private CallTree nodeOf(List<String> stack, boolean onBase) {
        if (stack.isEmpty()) {
            return this;
        }
        int index = callees.stream().map(callee -> callee.name).toList().indexOf(stack.get(0));
        if (index < 0) {
            index = onBase ? nextBaseIndex : callees.size();
            callees.add(index, new CallTree(stack.get(0)));
        }
        if (onBase) {
            nextBaseIndex = Math.max(nextBaseIndex, index + 1);
        }
        return callees.get(index).nodeOf(stack.subList(1, stack.size()), onBase);
    }

    /** A line for each function below this one, with the marks of a diff in its first column. */
    List<String> lines(String indent) {
        List<String> lines = new ArrayList<>();
        for (CallTree callee : callees) {
            lines.add(callee.line(indent));
            lines.addAll(callee.lines(indent + "  "));
        }
        return lines;
    }

    private String line(String indent) {
        int count = Math.max(patchedCount, baseCount);
        String text = indent + name + (count > 1 ? " x" + count : "");
        if (patchedCount == baseCount) {
            return " " + text;
        }
        if (baseCount == 0) {
            return "+" + text;
        }
        if (patchedCount == 0) {
            return "-" + text;
        }
        return "!" + indent + name + " x" + patchedCount + ", base x" + baseCount;
    }

    /**
     * Describes the first difference in or below a changed function, or returns null. Any patch moves a race or an injected
     * failure, so a difference in other code says nothing about this patch.
     */
    @Nullable
    String firstDifference(Set<String> changedFunctions) {
        return firstDifference(changedFunctions, /* belowChange= */ false);
    }

    private @Nullable String firstDifference(Set<String> changedFunctions, boolean belowChange) {
        boolean inChange = belowChange || changedFunctions.contains(name);
        for (CallTree callee : callees) {
            // A function that runs more often also makes more calls, which is no difference of its own.
            boolean otherCount = patchedCount == baseCount && callee.patchedCount != callee.baseCount;
            if (inChange && (callee.onOneKernel() || otherCount)) {
                return name + "() calls " + callee.name + "() " + callee.howOften();
            }
            if (!callee.isElsewhere() && !callee.onOneKernel()) {
                String difference = callee.firstDifference(changedFunctions, inChange);
                if (difference != null) {
                    return difference;
                }
            }
        }
        return null;
    }

    private boolean onOneKernel() {
        return (patchedCount == 0) != (baseCount == 0);
    }

    private String howOften() {
        if (baseCount == 0) {
            return "only with the patch";
        }
        if (patchedCount == 0) {
            return "only on the base";
        }
        return Phrases.count(patchedCount, "time") + ", and " + baseCount + " on the base";
    }
}
