package dev.pagetwin.checker.model.guard;

import dev.pagetwin.checker.model.guard.LockRules.LockAcquisition;
import dev.pagetwin.checker.model.guard.LockRules.Order;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Encodes the lock orders that {@link LockRules} has seen as 64-bit words. An {@link Order} says that one lock was
 * taken while certain others were held. An exhaustive search saves and restores the state of the <em>design</em> (the
 * code under test) as an array of words, and the orders are appended to that array:
 *
 * <pre>
 * the design's own words
 * for each order: the number of its locks, then for each lock 2 * id + (1 if it is held as a reader)
 * the number of the design's own words
 * </pre>
 *
 * <p>An order lists the held locks first, and the newly taken lock last. For example, "lock 7 was taken while lock 5
 * was held as a reader" becomes 2, 11, 14. The source lines that took the locks are not saved. A report gets them by
 * running the failing steps again.
 */
public final class LockOrderWords {
    private LockOrderWords() {}

    /**
     * Appends the orders to a design's own words. They are sorted, so it does not matter which was seen first.
     *
     * @param ids gives a lock's id, from 0 to 2^62 - 1. {@link #load} must be able to find the lock by that id. If a
     *     lock's id is null, all orders with that lock are left out
     */
    public static long[] append(long[] design, LockRules rules, Function<Object, @Nullable Long> ids) {
        Set<long[]> sorted = new TreeSet<>(Arrays::compare);
        for (Order order : rules.orders()) {
            List<LockAcquisition> locks = new ArrayList<>(order.held());
            locks.add(order.next());
            // The first word is the number of locks.
            LongArrayList words = LongArrayList.newListWith(locks.size());
            for (LockAcquisition taken : locks) {
                Long id = ids.apply(taken.lock());
                if (id != null) {
                    words.add(2 * id + (taken.shared() ? 1 : 0));
                }
            }
            boolean everyLockHasId = words.size() == 1 + locks.size();
            if (everyLockHasId) {
                sorted.add(words.toArray());
            }
        }
        LongArrayList out = LongArrayList.newListWith(design.clone());
        sorted.forEach(out::addAll);
        out.add(design.length);
        return out.toArray();
    }

    /** The design's own words in a result of {@link #append}. */
    public static long[] withoutOrders(long[] words) {
        return Arrays.copyOf(words, (int) words[words.length - 1]);
    }

    /**
     * Loads the orders in a result of {@link #append}.
     *
     * @param locks gives the lock of an id
     * @param place stands in for the source lines that took the locks, which were not saved
     */
    public static void load(long[] words, LockRules rules, LongFunction<Object> locks, Object place) {
        List<Order> orders = new ArrayList<>();
        // The last word is the length of the design's part, and so the index of the first order.
        int lastWord = words.length - 1;
        int position = (int) words[lastWord];
        while (position < lastWord) {
            long lockCount = words[position++];
            List<LockAcquisition> taken = new ArrayList<>();
            for (long i = 0; i < lockCount; i++) {
                long word = words[position++];
                long lockId = word / 2;
                boolean isShared = word % 2 == 1;
                taken.add(new LockAcquisition(locks.apply(lockId), place, isShared));
            }
            LockAcquisition next = taken.removeLast();
            orders.add(new Order(taken, next));
        }
        rules.restoreOrders(orders);
    }
}
