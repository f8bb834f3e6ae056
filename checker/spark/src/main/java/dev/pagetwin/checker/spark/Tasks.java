package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.SentKeys;
import dev.pagetwin.checker.model.explore.engine.ShuffleMessage;
import dev.pagetwin.checker.model.explore.engine.Slice;
import dev.pagetwin.checker.model.explore.engine.SliceWorker;
import java.util.Iterator;
import java.util.List;
import org.apache.spark.api.java.function.FlatMapFunction2;
import org.apache.spark.api.java.function.PairFlatMapFunction;
import scala.Tuple2;

/**
 * The functions that Spark runs on the executors for one level of a {@link SparkSearch}, a breadth-first search of a
 * model's states. The states are divided by their hashes into {@link Slice}s. Each partition of an RDD holds exactly
 * one slice, so a function reads only one element from its iterator of slices.
 *
 * <p>Slices send each other the new states in messages. A message travels as a pair: its address, which names the
 * receiving slice, and its content, a {@code long[]}. The computing is done by a {@link SliceWorker}, which is costly
 * to create, so tasks borrow it from the {@link TaskCache}.
 */
final class Tasks {
    private Tasks() {}

    static Tuple2<Long, long[]> toPair(ShuffleMessage message) {
        return new Tuple2<>(message.address(), message.words());
    }

    /** Turns pairs back into messages, lazily. */
    private static Iterator<ShuffleMessage> toMessages(Iterator<Tuple2<Long, long[]>> pairs) {
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return pairs.hasNext();
            }

            @Override
            public ShuffleMessage next() {
                Tuple2<Long, long[]> pair = pairs.next();
                return new ShuffleMessage(pair._1(), pair._2());
            }
        };
    }

    /**
     * Computes the successors of a slice's newest states, and returns them lazily as messages. Once Spark has read the
     * last message, the borrowed worker is released.
     */
    record Expand(SearchDescription search, int level) implements PairFlatMapFunction<Iterator<Slice>, Long, long[]> {
        private static final long serialVersionUID = 1L;

        @Override
        public Iterator<Tuple2<Long, long[]>> call(Iterator<Slice> slices) {
            SliceWorker worker = TaskCache.borrowWorker(search);
            Slice slice = slices.next();
            // Remembers the states that this slice has already sent, so that they need not be sent again.
            SentKeys sent = TaskCache.borrowSentKeys(search, worker, slice.number(), level);
            Iterator<ShuffleMessage> messages = worker.expandLazily(slice, level, sent);
            return new Iterator<>() {
                private boolean released;

                @Override
                public boolean hasNext() {
                    if (released) {
                        return false;
                    }
                    if (messages.hasNext()) {
                        return true;
                    }
                    released = true;
                    TaskCache.releaseSentKeys(search, sent);
                    TaskCache.releaseWorker(search, worker);
                    return false;
                }

                @Override
                public Tuple2<Long, long[]> next() {
                    return toPair(messages.next());
                }
            };
        }
    }

    /** Builds the next version of a slice, by adding the states in the messages that it has received. */
    record Accept(SearchDescription search)
            implements FlatMapFunction2<Iterator<Slice>, Iterator<Tuple2<Long, long[]>>, Slice> {
        private static final long serialVersionUID = 1L;

        @Override
        public Iterator<Slice> call(Iterator<Slice> slices, Iterator<Tuple2<Long, long[]>> arrived) {
            SliceWorker worker = TaskCache.borrowWorker(search);
            Slice next = worker.buildNextSlice(slices.next(), toMessages(arrived));
            TaskCache.releaseWorker(search, worker);
            return List.of(next).iterator();
        }
    }

    /** Splits a slice into {@code factor} slices, each paired with the address that routes it to its new partition. */
    record Split(int factor) implements PairFlatMapFunction<Slice, Long, Slice> {
        private static final long serialVersionUID = 1L;

        @Override
        public Iterator<Tuple2<Long, Slice>> call(Slice slice) {
            return slice.split(factor).stream()
                    .map(part -> new Tuple2<>(ShuffleMessage.address(part.number(), /* sequenceNumber= */ 0), part))
                    .iterator();
        }
    }

    /**
     * Returns a slice's statistics. It also reads the slice's <em>links</em>, which record the parent of each new
     * state, so that one Spark job computes both the slice and its links.
     */
    record Summarise() implements FlatMapFunction2<Iterator<byte[][]>, Iterator<Slice>, long[]> {
        private static final long serialVersionUID = 1L;

        @Override
        public Iterator<long[]> call(Iterator<byte[][]> links, Iterator<Slice> slices) {
            // Reading the links makes Spark compute and cache them.
            links.next();
            return List.of(slices.next().summary()).iterator();
        }
    }
}
