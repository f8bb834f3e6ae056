package dev.pagetwin.checker.model.explore.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.PairModel;
import dev.pagetwin.spec.preset.Presets;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A search over serialised slices gives the same results and traces as a local search. */
@Tag("slow")
class SlicesTest {
    private static final int PARTITIONS = Search.PARTITIONS;

    /** Expands a level into shuffle messages. */
    private interface Formula {
        List<ShuffleMessage> sent(SliceWorker work, Slice slice, int level, List<SentKeys> known);
    }

    private static List<ShuffleMessage> plainly(SliceWorker work, Slice slice, int level, List<SentKeys> known) {
        List<ShuffleMessage> messages = new ArrayList<>();
        work.expandLazily(slice, level, known.get(slice.number)).forEachRemaining(messages::add);
        return messages;
    }

    private static SearchResult sliced(Model model, int slices) throws IOException {
        return sliced(model, slices, SlicesTest::plainly);
    }

    private static SearchResult sliced(Model model, int slices, Formula way) throws IOException {
        SliceWorker work = new SliceWorker(model, PARTITIONS, slices);
        SearchCoordinator course = new SearchCoordinator(model, ProgressListener.NONE);
        List<List<Slice>> levels = new ArrayList<>();
        List<Slice> allSlices =
                IntStream.range(0, slices).mapToObj(work::emptySlice).toList();
        List<ShuffleMessage> messages = work.initialMessages();
        List<SentKeys> known = new ArrayList<>(
                IntStream.range(0, slices).mapToObj(work::newSentKeys).toList());
        do {
            List<Slice> next = new ArrayList<>();
            for (Slice slice : allSlices) {
                next.add(work.buildNextSlice(
                        slice,
                        messages.stream()
                                .filter(message -> ShuffleMessage.slice(message.address()) == slice.number)
                                .sorted(Comparator.comparingLong(ShuffleMessage::address))
                                .iterator()));
            }
            allSlices = next.stream().map(SlicesTest::carried).toList();
            levels.add(allSlices);
            course.addLevel(allSlices.stream().map(Slice::summary).toList());
            List<ShuffleMessage> sent = new ArrayList<>();
            allSlices.forEach(slice -> sent.addAll(way.sent(work, slice, levels.size(), known)));
            messages = sent;
        } while (course.shouldContinue());
        return course.buildResult((level, position) -> Slice.findParentLink(
                levels.get(level)
                        .get(Slice.ownerOfPosition(position, slices, PARTITIONS))
                        .links(),
                position,
                slices,
                PARTITIONS));
    }

    /** The slice after a serialisation round trip. */
    private static Slice carried(Slice slice) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(slice);
            out.flush();
            return (Slice) new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())).readObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    private static SearchResult searchLocally(Model model) throws IOException {
        return new Search(model, Options.defaults()).run();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 7, 40, 64})
    void anyNumberOfSlicesGivesTheSameResult(int slices) throws IOException {
        for (Dials.Form form : Dials.Form.values()) {
            Model model = new Dials(5, 6, form);
            assertThat(sliced(model, slices))
                    .as("%s", form)
                    .hasToString(searchLocally(model).toString());
        }
        Model tangle = new Tangle(3000, 4, 1);
        assertThat(sliced(tangle, slices)).hasToString(searchLocally(tangle).toString());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 64})
    void theFirstOfAllViolationsIsFound(int slices) throws IOException {
        for (Dials.Form form : Dials.Form.values()) {
            for (Model bad : List.of(
                    new Dials(4, 5, form, 0, Dials.NEVER),
                    new Dials(4, 5, form, 333, Dials.NEVER),
                    new Dials(4, 5, form, Dials.NEVER, 0),
                    new Dials(4, 5, form, Dials.NEVER, 333),
                    new Dials(4, 5, form, 334, 333))) {
                SearchResult found = sliced(bad, slices);
                assertThat(found.status()).isEqualTo(SearchResult.Status.VIOLATED);
                assertThat(found).hasToString(searchLocally(bad).toString());
            }
        }
    }

    /** Simulates failed task attempts, lost output and lost caches. */
    private static Formula mishaps(Random random) {
        return (work, slice, level, known) -> {
            List<ShuffleMessage> messages = plainly(work, slice, level, known);
            SentKeys warm = known.get(slice.number);
            if (random.nextBoolean()) {
                known.set(slice.number, work.newSentKeys(slice.number));
                messages = plainly(work, slice, level, known);
                // Both tables are of lower levels when the next one comes.
                known.set(slice.number, random.nextBoolean() ? warm : known.get(slice.number));
            }
            return messages;
        };
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 64})
    void retriedTasksResendAllNeededStates(int slices) throws IOException {
        for (Model model : List.of(
                new Dials(5, 6, Dials.Form.FIXED), new Dials(5, 6, Dials.Form.VARIABLE), new Tangle(3000, 4, 1))) {
            assertThat(sliced(model, slices, mishaps(new Random(slices))))
                    .hasToString(searchLocally(model).toString());
        }
    }

    @Test
    void sentKeysFitOnlyHigherLevelsOfTheirSlice() {
        SliceWorker work = new SliceWorker(new Tangle(3000, 4, 1), PARTITIONS, 2);
        SentKeys sent = work.newSentKeys(1);
        assertThat(sent.isUsableAtLevel(0)).isTrue();
        work.expandLazily(work.emptySlice(1), 3, sent);
        assertThat(sent.isUsableAtLevel(3)).isFalse();
        assertThat(sent.isUsableAtLevel(4)).isTrue();
        assertThatThrownBy(() -> work.expandLazily(work.emptySlice(1), 3, sent))
                .isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> work.expandLazily(work.emptySlice(0), 4, sent))
                .isInstanceOf(IllegalStateException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void nothingIsDroppedThatWasNotSent(int width) {
        Random random = new Random(width);
        SentKeys sent = new SentKeys(0, width, 4, 9);
        Set<Long> before = new HashSet<>();
        long dropped = 0;
        for (int round = 0; round < 200; round++) {
            long[] keys = new long[100 * width];
            long[] origins = new long[100];
            int[] histogram = new int[4];
            for (int i = 0; i < 100; i++) {
                keys[i * width] = random.nextInt(2000);
                origins[i] = keys[i * width];
                histogram[KeyHash.partitionOf(KeyHash.ofKeyAt(keys, i * width, width), 2)]++;
            }
            SuccessorBatch batch = new SuccessorBatch(width, /* hasPayloads= */ false);
            batch.fillSortedByPartition(keys, origins, new int[0], 100, histogram, 2);
            sent.removeAlreadySentFrom(batch);
            Set<Long> kept = new HashSet<>();
            for (int p = 0; p < 4; p++) {
                for (int i = batch.startOfPartition(p); i < batch.endOfPartition(p); i++) {
                    assertThat(batch.keys()[i * width]).isEqualTo(batch.origins()[i]);
                    assertThat(KeyHash.partitionOf(KeyHash.ofKeyAt(batch.keys(), i * width, width), 2))
                            .isEqualTo(p);
                    kept.add(batch.origins()[i]);
                }
            }
            dropped += 100 - batch.size();
            before.addAll(kept);
            for (long origin : origins) {
                assertThat(before).contains(origin);
            }
        }
        assertThat(dropped).isGreaterThan(5000);
    }

    @Test
    void everyPartitionIsInOneSlice() {
        for (int slices = 1; slices <= PARTITIONS; slices++) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                int slice = Slice.ownerOfPartition(partition, slices, PARTITIONS);
                assertThat(partition)
                        .isGreaterThanOrEqualTo(Slice.firstPartitionOf(slice, slices, PARTITIONS))
                        .isLessThan(Slice.firstPartitionOf(slice + 1, slices, PARTITIONS));
            }
        }
        assertThatThrownBy(() -> new SliceWorker(new Dials(2, 2, Dials.Form.FIXED), PARTITIONS, PARTITIONS + 1))
                .hasMessageContaining("expected 1 to 64");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void runsHoldEachKeyOnceAndInOrder(int width) {
        Random random = new Random(width);
        long[][] runs = {};
        for (int level = 0; level < 20; level++) {
            ArrivedKeys arrivals = new ArrivedKeys(width, 10);
            long[] key = new long[width];
            for (int i = 0; i < 5000; i++) {
                key[width - 1] = random.nextInt(30_000);
                arrivals.add(key, 0, KeyHash.ofKeyAt(key, 0, width));
            }
            runs = SortedRuns.withRunAppended(runs, arrivals.sortedRunWithout(arrivals.arrivalsFoundIn(runs)), width);
            assertThat(runs.length).isLessThan(12);
        }
        ArrivedKeys arrived = new ArrivedKeys(width, 10);
        int keys = 0;
        for (long[] run : runs) {
            for (int at = 0; at < run.length; at += width) {
                assertThat(arrived.add(run, at, KeyHash.ofKeyAt(run, at, width)))
                        .isTrue();
                keys++;
            }
        }
        assertThat(keys).isEqualTo(arrived.size()).isBetween(28_000, 30_000);
        long[] inOrder = arrived.sortedRunWithout(new BitSet());
        long[] merged = {};
        for (long[] run : runs) {
            merged = SortedRuns.merged(merged, run, width);
        }
        assertThat(merged).isEqualTo(inOrder);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void noKeyIsLostAtTheEndOfATable(int width) {
        Random random = new Random(width);
        for (int i = 0; i < 20_000; i++) {
            ArrivedKeys arrivals = new ArrivedKeys(width, 1);
            Set<Long> keys = new HashSet<>();
            long[] key = new long[width];
            for (int n = random.nextInt(32); n >= 0; n--) {
                key[0] = random.nextLong();
                keys.add(key[0]);
                arrivals.add(key, 0, KeyHash.ofKeyAt(key, 0, width));
            }
            long[] run = arrivals.sortedRunWithout(new BitSet());
            Set<Long> found = new HashSet<>();
            for (int at = 0; at < run.length; at += width) {
                found.add(run[at]);
            }
            assertThat(found).isEqualTo(keys);
            assertThat(arrivals.arrivalsFoundIn(new long[][] {run}).cardinality())
                    .isEqualTo(keys.size());
        }
    }

    @Test
    void theFirstStateThatStallsIsFound() throws IOException {
        SeededBug bug = SeededBugs.named("migration-waits-for-swap-fault");
        Model model = new PairModel(
                ExplorationSettings.wholePreset(Presets.get(bug.preset()), bug.design(), /* symmetry= */ true)
                        .withWantedFailures(bug::isShownBy)
                        .withDepthLimit(bug.shortest() + 4));
        SearchResult result = sliced(model, 7);
        assertThat(result.violation().ofProgress()).isTrue();
        assertThat(result).hasToString(searchLocally(model).toString());
    }
}
