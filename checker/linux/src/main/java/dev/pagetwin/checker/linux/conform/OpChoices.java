package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The operations among which a kernel may choose when nothing fails and nothing races. Of those that differ only in a
 * frame, slot or address, the first enabled one stands for all.
 */
final class OpChoices {
    private record Request(Class<? extends Op> type, List<Object> leading) {}

    private final Bounds bounds;
    private final Predicate<Op> release;

    /** For each request, the groups of operations that differ only in ids. */
    private final Map<Request, List<List<Op>>> groups = new HashMap<>();

    /** @param release whether the kernel's release has an operation */
    OpChoices(Bounds bounds, Predicate<Op> release) {
        this.bounds = bounds;
        this.release = release;
    }

    /** The enabled operations of a type whose first arguments are {@code leading}. */
    List<Op> enabled(Machine m, Class<? extends Op> type, List<Object> leading) {
        List<Op> enabled = new ArrayList<>();
        for (List<Op> group : groups.computeIfAbsent(new Request(type, leading), this::group)) {
            for (Op op : group) {
                if (op.guard(m) == null) {
                    enabled.add(op);
                    break;
                }
            }
        }
        return enabled;
    }

    private List<List<Op>> group(Request request) {
        OpKind kind = Ops.kindOf(request.type());
        List<Op> candidates = kind.all(bounds, (arg, value) -> {
            int position = kind.args().indexOf(arg);
            return position < request.leading().size()
                    ? request.leading().get(position).equals(value)
                    : !isFailure(arg, value);
        });
        Map<List<String>, List<Op>> byChoice = new LinkedHashMap<>();
        for (Op op : candidates) {
            if (release.test(op)) {
                List<String> choice = kind.args().stream()
                        .filter(arg -> !Id.class.isAssignableFrom(arg.type()))
                        .map(arg -> String.valueOf(arg.of(op)))
                        .toList();
                byChoice.computeIfAbsent(choice, unused -> new ArrayList<>()).add(op);
            }
        }
        return List.copyOf(byChoice.values());
    }

    private static boolean isFailure(OpKind.Arg arg, @Nullable Object value) {
        return value == null || value == Op.Alloc.FAILS || arg.name().equals("busy") && value.equals(true);
    }
}
