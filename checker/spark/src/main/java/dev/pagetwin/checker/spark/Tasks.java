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
 * The functions that Spark runs on the executors for one level of a {@link SparkSearch}. Each partition of an RDD holds
 * one {@link Slice}, a shard of the state space. A message between slices travels as a pair of its address and its
 * content, a {@code long[]}. A {@link Workers.Order} describes the search that a task works for.
 */
final class Tasks {
    private Tasks() {}

    static Tuple2<Long, long[]> pair(ShuffleMessage message) {
        return new Tuple2<>(message.address(), message.words());
    }

    /** Expands a slice into messages, lazily. Once Spark has read the last message, the borrowed worker is released. */
    record Expand(Workers.Order order, int level) implements PairFlatMapFunction<Iterator<Slice>, Long, long[]> {
        private static final long serialVersionUID = 1L;

        @Override
        public Iterator<Tuple2<Long, long[]>> call(Iterator<Slice> slices) {
            SliceWorker work = Workers.borrow(order);
            Slice slice = slices.next();
            // Remembers the states that this slice has already sent, so that they need not be sent again.
            SentKeys sent = Workers.takeSent(order, work, slice.number(), level);
            Iterator<ShuffleMessage> messages = work.expand(slice, level, sent);
            return new Iterator<>() {
                private boolean released;

                @Override
                public boolean hasNext() {
                    boolean more = !released && messages.hasNext();
                    if (!more && !released) {
                        released = true;
                        Workers.release(order, sent);
                        Workers.release(order, work);
                    }
                    return more;
                }

                @Override
                public Tuple2<Long, long[]> next() {
                    return pair(messages.next());
                }
            };
        }
    }

    /** Builds the next slice from the previous slice and the messages received. */
    record Accept(Workers.Order order)
            implements FlatMapFunction2<Iterator<Slice>, Iterator<Tuple2<Long, long[]>>, Slice> {
        private static final long serialVersionUID = 1L;

        @Override
        public Iterator<Slice> call(Iterator<Slice> slices, Iterator<Tuple2<Long, long[]>> arrived) {
            SliceWorker work = Workers.borrow(order);
            Slice next = work.accept(slices.next(), new Iterator<>() {
                @Override
                public boolean hasNext() {
                    return arrived.hasNext();
                }

                @Override
                public ShuffleMessage next() {
                    Tuple2<Long, long[]> pair = arrived.next();
                    return new ShuffleMessage(pair._1(), pair._2());
                }
            });
            Workers.release(order, work);
            return List.of(next).iterator();
        }
    }

    /** Splits a slice into smaller ones, each paired with the address that routes it to its new partition. */
    record Split(int factor) implements PairFlatMapFunction<Slice, Long, Slice> {
        private static final long serialVersionUID = 1L;

        @Override
        public Iterator<Tuple2<Long, Slice>> call(Slice slice) {
            return slice.split(factor).stream()
                    .map(part -> new Tuple2<>(ShuffleMessage.address(part.number(), 0), part))
                    .iterator();
        }
    }

    /** Materialises a slice and its parent links in one job; returns the slice's summary. */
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
