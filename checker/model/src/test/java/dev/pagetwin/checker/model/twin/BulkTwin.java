package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.path.Core;
import dev.pagetwin.impl.path.KernelPaths;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/** Runs {@link Bulk} and the specification in lockstep, and records the edges that the fast loops reach. */
final class BulkTwin {
    private final Bounds bounds;
    private final Kernel kernel;
    private final StepChecker checker;
    private final BulkSpecification spec;
    private final Object bulk;
    private final BulkCalls impl;
    private final Set<String> reached = new TreeSet<>();

    /** Boots both sides. {@code bulkClass} is {@link Bulk} or a copy with a seeded bug, hence the reflection. */
    BulkTwin(Bounds bounds, Design design, Class<?> bulkClass) {
        this.bounds = bounds;
        kernel = design.boot(bounds);
        checker = new StepChecker(kernel, bounds);
        spec = new BulkSpecification(bounds);
        bulk = bulkClass == Bulk.class ? kernel.bulk() : instantiate(bulkClass);
        InvocationHandler handler = (proxy, method, args) -> {
            Method target = bulkClass.getMethod(method.getName(), method.getParameterTypes());
            return Abstraction.result((long) target.invoke(bulk, args));
        };
        impl = (BulkCalls)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {BulkCalls.class}, handler);
    }

    /** Removes the checker's hardware listener, which makes {@link Bulk} fall back to single steps. */
    void enableFastPaths() {
        kernel.setListener(null);
    }

    Bounds bounds() {
        return bounds;
    }

    Set<String> reached() {
        return reached;
    }

    /** Runs a single step on both sides, and compares the results. */
    void step(Op op) {
        assertThat(checker.alone(op)).as("result of %s", op).isEqualTo(spec.step(op));
    }

    /** Runs a call on both sides to build the start state. */
    void prepare(Function<BulkCalls, Result> call) {
        assertThat(call.apply(spec)).isEqualTo(Result.OK);
        assertThat(call.apply(impl)).isEqualTo(Result.OK);
    }

    /** Runs a call on both sides, and checks results, states and invariants. */
    void call(String name, Function<BulkCalls, Result> call) {
        spec.visitedPtes.clear();
        spec.visitedSlots.clear();
        long batchedBefore = batchedPtes(name);
        Result expected = call.apply(spec);
        assertThat(call.apply(impl)).as("result").isEqualTo(expected);
        checkState();
        if (expected.equals(Result.OK)) {
            reached.add(name + " succeeds");
        }
        recordEdges(name, batchedPtes(name) - batchedBefore);
    }

    void checkState() {
        Machine machine = spec.machine();
        if (!checker.isConsistent(machine)) {
            kernel.checkRep();
            assertThat(TreeDiff.between(machine, checker.implMachine(machine)))
                    .as("differences")
                    .isEmpty();
            throw new AssertionError("wrong reference counts or leaked tags: " + checker.implAccounting(machine));
        }
        assertThat(checker.oracle().judge(machine)).as("broken invariants").isEmpty();
    }

    /** An edge counts only if the fast loop took every PTE of the call, and so also those at the edge. */
    private void recordEdges(String name, long batched) {
        if (batched == spec.visitedPtes.size()) {
            recordEdges(name, spec.visitedPtes, PageTables.BLOCK, "block");
            recordEdges(name, spec.visitedSlots, Long.SIZE, "slot word");
            recordEdges(name, spec.visitedSlots, bounds.slots() / bounds.devices(), "device");
        } else if (batched > 0) {
            reached.add(name + " mixes fast and slow PTEs");
        }
    }

    private void recordEdges(String name, List<Integer> indices, int unitSize, String unit) {
        for (int index : indices) {
            if (index > 0 && index % unitSize == 0 && !indices.contains(index - 1)) {
                reached.add(name + " starts " + unit);
            }
            if ((index + 1) % unitSize == 0) {
                reached.add(name + (indices.contains(index + 1) ? " crosses " : " ends ") + unit);
            }
        }
    }

    /** The counter of the call's own fast loop. The public total would count mremap's zaps as moves. */
    private long batchedPtes(String call) {
        String field = switch (call) {
            case "exit", "munmap" -> "zapRuns";
            case "mprotect", "mremap" -> "changeRuns";
            case "swapOut" -> "swapOutRuns";
            case "swapIn", "swapoff" -> "swapInRuns";
            default -> "mapRuns";
        };
        Object runs = read(bulk.getClass(), field, bulk);
        return (long) read(runs.getClass().getSuperclass(), "batchedPtes", runs);
    }

    private Object instantiate(Class<?> bulkClass) {
        try {
            return bulkClass
                    .getConstructor(KernelPaths.class, Core.class, boolean.class)
                    .newInstance(kernel, read(KernelPaths.class, "core", kernel), true);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Object read(Class<?> owner, String name, Object instance) {
        try {
            Field field = owner.getDeclaredField(name);
            field.setAccessible(true);
            return field.get(instance);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
