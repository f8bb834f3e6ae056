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
 * Appends the lock orders that {@link LockRules} has seen to the words in which a search saves a design's state:
 *
 * <pre>
 * the design's own words
 * for each order: the number of its locks, then for each lock 2 * id + (1 if it is held as a reader)
 * the number of the design's own words
 * </pre>
 *
 * <p>An order lists the held locks first, and the newly taken lock last. The source lines are not saved. A report gets
 * them by running the failing steps again.
 */
public final class LockOrderWords {
    private LockOrderWords() {}

    /**
     * The orders are sorted, so it does not matter which was seen first.
     *
     * @param ids gives a lock's id for {@link #load}, from 0 to 2^62 - 1; null leaves out all orders with that lock
     */
    public static long[] append(long[] design, LockRules rules, Function<Object, @Nullable Long> ids) {
        Set<long[]> sorted = new TreeSet<>(Arrays::compare);
        for (Order order : rules.orders()) {
            List<LockAcquisition> locks = new ArrayList<>(order.held());
            locks.add(order.next());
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

    public static long[] withoutOrders(long[] words) {
        return Arrays.copyOf(words, (int) words[words.length - 1]);
    }

    /** {@code place} stands in for the source lines that took the locks, which were not saved. */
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
