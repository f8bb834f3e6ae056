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
 * The functions that executors run for one level of a {@link SparkSearch}. Each partition holds exactly one slice. A
 * message is a pair: an address, which names the receiving slice, and its content.
 */
final class Tasks {
    private Tasks() {}

    static Tuple2<Long, long[]> toPair(ShuffleMessage message) {
        return new Tuple2<>(message.address(), message.words());
    }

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

    /** Returns the successors lazily as messages, and releases the worker once Spark has read the last. */
    record Expand(SearchDescription search, int level) implements PairFlatMapFunction<Iterator<Slice>, Long, long[]> {
        private static final long serialVersionUID = 1L;

        @Override
        public Iterator<Tuple2<Long, long[]>> call(Iterator<Slice> slices) {
            SliceWorker worker = TaskCache.borrowWorker(search);
            Slice slice = slices.next();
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

    /** Returns a slice's statistics, and reads its links too, so that one Spark job computes both. */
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
