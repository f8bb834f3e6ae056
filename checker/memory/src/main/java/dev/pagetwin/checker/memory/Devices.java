package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.ByDevice;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** A memory in which devices pin pages and take frames. No answer of {@code Memory} may depend on that. */
public interface Devices {
    enum Action {
        PIN,
        PIN_LONG_TERM,
        UNPIN,
        /** Takes as many consecutive frames as the range has pages. */
        CMA_ALLOC,
        /** Gives the oldest buffer back. */
        CMA_RELEASE
    }

    /**
     * Tries the action on the first page of the range.
     *
     * @throws AssertionError if it is done or refused wrongly
     */
    void act(int pid, int page, int pages, Action action);

    /** Adds about a dozen actions to a chain, most on a page that an earlier call has accessed. */
    static Chain addTo(Chain chain, long seed) {
        return traits -> {
            Random random = new Random(seed);
            List<MemoryCall> original = chain.callsFor(traits);
            List<MemoryCall> calls = new ArrayList<>();
            List<Range> accessed = new ArrayList<>();
            for (MemoryCall call : original) {
                if (!accessed.isEmpty() && random.nextInt(original.size()) < 12) {
                    Action action = Action.values()[random.nextInt(Action.values().length)];
                    Range page =
                            random.nextBoolean() ? accessed.getLast() : accessed.get(random.nextInt(accessed.size()));
                    int number = random.nextInt(16) == 0 ? traits.limits().pages() : page.page();
                    int pages = action == Action.CMA_ALLOC ? 1 + random.nextInt(4) : 1;
                    calls.add(new ByDevice(page.at(number, pages), action));
                }
                calls.add(call);
                if (call instanceof Access access) {
                    accessed.add(access.range());
                }
            }
            return calls;
        };
    }
}
