package dev.pagetwin.checker.model.guard;

import dev.pagetwin.checker.model.guard.LockRules.LockAcquisition;
import dev.pagetwin.checker.model.guard.LockRules.Order;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds cycles among lock orders, such as "B under A" and "A under B", as lockdep does. A cycle is harmless if both
 * tasks first take a third lock exclusively, because only one of them can then be running.
 */
final class LockOrderGraph {
    private final List<Order> orders = new ArrayList<>();

    /** The source lines that took the locks are not compared. */
    boolean contains(List<LockAcquisition> held, LockAcquisition next) {
        return orders.stream().anyMatch(known -> hasSameLocks(known, held, next));
    }

    private static boolean hasSameLocks(Order known, List<LockAcquisition> held, LockAcquisition next) {
        if (!known.next().lock().equals(next.lock()) || known.held().size() != held.size()) {
            return false;
        }
        for (int i = 0; i < held.size(); i++) {
            LockAcquisition heldThen = known.held().get(i);
            LockAcquisition heldNow = held.get(i);
            if (!heldThen.lock().equals(heldNow.lock()) || heldThen.shared() != heldNow.shared()) {
                return false;
            }
        }
        return true;
    }

    /** The cycle that a new order would close, beginning with that order; null if there is none. */
    @Nullable
    List<Order> findCycle(Order newOrder) {
        List<Order> chain = new ArrayList<>(List.of(newOrder));
        return extendToCycle(chain) ? chain : null;
    }

    /**
     * Each order in {@code chain} is a task that waits for a lock of the next. On success, {@code chain} holds the
     * cycle.
     */
    private boolean extendToCycle(List<Order> chain) {
        Object wanted = chain.getLast().next().lock();
        boolean isHeldByFirstTask = chain.size() > 1 && chain.get(0).findHeld(wanted) != null;
        if (isHeldByFirstTask) {
            return true;
        }
        for (Order holder : orders) {
            // The next task must hold the wanted lock, and must be able to run at the same time as all tasks so far.
            boolean canBeNextTask = holder.findHeld(wanted) != null
                    && !chain.contains(holder)
                    && chain.stream().noneMatch(earlier -> excludeEachOther(holder, earlier));
            if (canBeNextTask) {
                chain.add(holder);
                if (extendToCycle(chain)) {
                    return true;
                }
                chain.removeLast();
            }
        }
        return false;
    }

    /** Two tasks cannot hold the same lock at once if either holds it exclusively. */
    private static boolean excludeEachOther(Order first, Order second) {
        for (LockAcquisition inFirst : first.held()) {
            LockAcquisition inSecond = second.findHeld(inFirst.lock());
            if (inSecond != null && !(inFirst.shared() && inSecond.shared())) {
                return true;
            }
        }
        return false;
    }

    static List<String> describeCycle(List<Order> cycle, Function<LockAcquisition, String> describe) {
        List<String> phrases = new ArrayList<>();
        Order previous = cycle.getLast();
        for (Order order : cycle) {
            String phrase = describe.apply(order.next());
            // In a cycle from findCycle, each order holds the lock that the previous one waits for, so this is not
            // null.
            LockAcquisition outer = order.findHeld(previous.next().lock());
            phrases.add(outer == null ? phrase : phrase + " under " + describe.apply(outer));
            previous = order;
        }
        return phrases;
    }

    void add(Order order) {
        orders.add(order);
    }

    List<Order> orders() {
        return List.copyOf(orders);
    }

    void replaceAll(List<Order> saved) {
        orders.clear();
        orders.addAll(saved);
    }

    void forget(Predicate<Object> isFreed) {
        orders.removeIf(order -> isFreed.test(order.next().lock())
                || order.held().stream().anyMatch(taken -> isFreed.test(taken.lock())));
    }
}
