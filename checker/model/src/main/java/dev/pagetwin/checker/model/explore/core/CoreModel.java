package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.checker.model.explore.engine.Expander;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.core.TaggedSwap.PageTableEntry;
import dev.pagetwin.spec.core.TaggedSwap.PresentPte;
import dev.pagetwin.spec.core.TaggedSwap.SwapEntry;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The core specification as a model for the search engine. A state is one number, with a digit for each key of each of its maps. */
public final class CoreModel implements Model {
    private final Bounds bounds;
    private final List<CoreStep> steps;
    private final List<Digit> digits = new ArrayList<>();

    /** A part of the state that has {@code base} values, of which 0 is that of the empty state. */
    private record Digit(int base, ToIntFunction<TaggedSwap> read, ObjIntConsumer<TaggedSwap> write) {}

    /** @throws ArithmeticException if a state of these bounds does not fit 63 bits */
    public CoreModel(Bounds bounds) {
        this.bounds = bounds;
        this.steps = CoreStep.all(bounds);
        List<Integer> tags =
                IntStream.range(TaggedSwap.UNTAGGED, bounds.tags()).boxed().toList();
        List<PageTableEntry> ptes = new ArrayList<>();
        bounds.pfns().forEach(page -> ptes.add(new PresentPte(page)));
        bounds.slotIds().forEach(slot -> ptes.add(new SwapEntry(slot)));
        List<Address> addresses = CoreStates.addresses(bounds);

        digits.addAll(digitsOf(TaggedSwap::pages, bounds.pfns(), tags));
        digits.addAll(digitsOf(TaggedSwap::ptes, addresses, ptes));
        digits.addAll(digitsOf(TaggedSwap::swapCache, bounds.pfns(), bounds.slotIds()));
        digits.addAll(digitsOf(TaggedSwap::tagStore, bounds.slotIds(), tags));
        digits.addAll(digitsOf(TaggedSwap::expected, addresses, tags));
        for (Pfn page : bounds.pfns()) {
            digits.add(new Digit(
                    2,
                    state -> state.dirty().contains(page) ? 1 : 0,
                    (state, digit) -> state.dirty().add(page)));
        }
        long states = 1;
        for (Digit digit : digits) {
            states = Math.multiplyExact(states, digit.base);
        }
    }

    private static <K extends Object, V extends Object> List<Digit> digitsOf(
            Function<TaggedSwap, Map<K, V>> map, List<K> keys, List<V> values) {
        List<Digit> digits = new ArrayList<>();
        for (K key : keys) {
            digits.add(new Digit(
                    values.size() + 1,
                    state -> {
                        V value = map.apply(state).get(key);
                        if (value != null && !values.contains(value)) {
                            throw new IllegalStateException(
                                    "the core has " + value + " at " + key + ", which is out of bounds");
                        }
                        return value == null ? 0 : values.indexOf(value) + 1;
                    },
                    (state, digit) -> map.apply(state).put(key, values.get(digit - 1))));
        }
        return digits;
    }

    long encode(TaggedSwap state) {
        long number = 0;
        for (Digit digit : digits) {
            number = number * digit.base + digit.read.applyAsInt(state);
        }
        return number;
    }

    TaggedSwap decode(long number) {
        TaggedSwap state = CoreStates.empty();
        long rest = number;
        for (int i = digits.size() - 1; i >= 0; i--) {
            Digit digit = digits.get(i);
            if (rest % digit.base != 0) {
                digit.write.accept(state, (int) (rest % digit.base));
            }
            rest /= digit.base;
        }
        return state;
    }

    @Override
    public String name() {
        return "the core with mms=" + bounds.mms() + " vas=" + bounds.vas();
    }

    @Override
    public List<String> actions() {
        return steps.stream().map(CoreStep::toString).toList();
    }

    @Override
    public Keys keys() {
        return Keys.EXACT;
    }

    @Override
    public int payloadWords() {
        return 0;
    }

    @Override
    public Expander expander() {
        return new StepTaker();
    }

    private final class StepTaker implements Expander {
        private TaggedSwap state = CoreStates.empty();

        @Override
        public void initial(Sink sink) {
            sink.next(0, encode(CoreStates.empty()));
        }

        @Override
        public void load(long[] words, int from, int length) {
            state = decode(words[from]);
        }

        @Override
        public @Nullable String violation() {
            return CoreStates.violation(state);
        }

        @Override
        public void expand(Sink sink) {
            for (int action = 0; action < steps.size(); action++) {
                TaggedSwap after = steps.get(action).after(state);
                if (after != null) {
                    sink.next(action, encode(after));
                }
            }
        }
    }
}
