package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explore.encoding.MachineDecoder;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Symmetry reduction keeps exactly one state per orbit (equivalence class). The test builds the orbits by applying
 * every renumbering to the unreduced states. {@link SymmetryLargeTest} searches deeper.
 */
@Tag("slow")
class SymmetryTest {
    private static final Preset WIDE = new Preset(
            "test-wide", "three frames and two slots", new Bounds(2, 1, 3, 2, 2, 2, 2, Profile.DEFAULT), Set.of());

    private static final Preset LARGE = new Preset(
            "test-large",
            "two groups of frames, two of slots, and a frame that is in no whole group",
            new Bounds(1, 2, 5, 4, 1, 2, 1, Profile.DEFAULT).withOrder(1),
            Set.of("large", "split", "migrate"),
            Set.of());

    private static final Preset BLOCKS = new Preset(
            "test-blocks",
            "two blocks of tag storage, one for three pages and one for two",
            new Bounds(1, 1, 7, 1, 1, 2, 1, Profile.DEFAULT).withRegions(List.of(new Region(0, 5, 5, 2, 1, 3))),
            Set.of());

    private final Map<String, Integer> orbits = new HashMap<>();

    static Preset preset(String name) {
        return Stream.of(WIDE, LARGE, BLOCKS)
                .filter(own -> own.name().equals(name))
                .findFirst()
                .orElseGet(() -> Presets.get(name));
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-unmap, 10",
        "fork+swapoff, 9",
        "tiny-pair, 8",
        "tiny-swap, 10",
        "swap+fork+mprotect, 7",
        "swap+mprotect+migration, 10",
        "swap+fork+migration, 8",
        "swap+fork+shmem, 11",
        "tiny-shmem-beside, 7",
        "swap+migration+shmem, 16",
        "tiny-large-migrate, 11",
        "tiny-devices, 8",
        "tag-storage+fork, 100",
        "tag-storage+mremap, 100",
        "tag-storage+migration, 9",
        "tag-storage+collapse, 100",
        "swap+tag-storage, 14",
        "test-blocks, 4",
        "test-large, 3",
        "test-wide, 4"
    })
    void aStateForEachOrbitOfThePair(String name, int depth) {
        check(ExplorationSettings.wholePreset(preset(name), Designs.reference(), /* symmetry= */ false)
                .withDepthLimit(depth));
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-unmap, 10",
        "fork+swapoff, 9",
        "tiny-pair, 8",
        "swap+fork+mprotect, 7",
        "swap+mprotect+migration, 10",
        "swap+fork+migration, 8",
        "swap+fork+shmem, 11",
        "tiny-shmem-mremap, 7",
        "small-mix, 3",
        "tag-storage+fork, 100",
        "test-wide, 4"
    })
    void aStateForEachOrbitOfTheSpecification(String name, int depth) {
        check(ExplorationSettings.wholePreset(preset(name), null, /* symmetry= */ false)
                .withDepthLimit(depth));
    }

    void check(ExplorationSettings off) {
        ExplorationSettings on = new ExplorationSettings(
                off.preset(),
                off.design(),
                off.compare(),
                /* symmetry= */ true,
                off.depth(),
                Long.MAX_VALUE,
                off.wantedFailures(),
                /* trustsSpecification= */ false);
        NaiveSearch orbitStates = NaiveSearch.of(on);
        List<State> states = read(off, NaiveSearch.of(off).all());
        Set<Integer> distinct = new HashSet<>();
        List<Renamer> renamers = Renamer.all(off.preset().bounds());

        for (State state : states) {
            distinct.add(orbit(state, renamers));
        }
        assertThat(states.size()).isGreaterThan(1000);
        assertThat(orbitStates.all().size()).isEqualTo(distinct.size()).isLessThan(states.size());
        if (!off.preset().bounds().regions().isEmpty()) {
            assertPagesAreAlike(states, renamers);
        }
        Set<Integer> reached = new HashSet<>();
        for (State state : read(on, orbitStates.all())) {
            reached.add(orbit(state, renamers));
        }
        assertThat(reached).isEqualTo(distinct);
    }

    /**
     * Each renumbering of frames that the reduction uses turns a reachable state into a reachable one. Processes differ
     * at boot.
     */
    private static void assertPagesAreAlike(List<State> states, List<Renamer> renamers) {
        Set<String> reachable = states.stream().map(State::text).collect(Collectors.toSet());
        for (Renamer renamer : renamers) {
            if (Arrays.equals(renamer.mms(), renamers.get(0).mms())) {
                assertThat(states)
                        .allMatch(state ->
                                reachable.contains(state.renamed(renamer).text()));
            }
        }
    }

    /** The number of a state's orbit: all its members are noted when the first one comes. */
    private int orbit(State state, List<Renamer> renamers) {
        String own = state.text();
        Integer known = orbits.get(own);
        if (known != null) {
            return known;
        }
        int number = orbits.size();
        renamers.forEach(renamer -> orbits.put(state.renamed(renamer).text(), number));
        return number;
    }

    /** A specification state plus implementation-only state: tags by frame, then saved contents by swap slot. */
    private record State(Machine machine, List<String> frames, List<String> slots) {
        State renamed(Renamer renamer) {
            return new State(renamer.of(machine), moved(frames, renamer.pages()), moved(slots, renamer.slots()));
        }

        private static List<String> moved(List<String> values, int[] names) {
            List<String> moved = new ArrayList<>(values);
            for (int i = 0; i < values.size(); i++) {
                moved.set(names[i], values.get(i));
            }
            return moved;
        }

        String text() {
            return Arrays.toString(MachineEncoderTest.encode(machine)) + frames + slots;
        }
    }

    private static List<State> read(ExplorationSettings question, List<long[]> encoded) {
        Bounds bounds = question.preset().bounds();
        MachineDecoder decoder = new MachineDecoder(bounds);
        Design design = question.design();
        Kernel kernel = design == null ? null : design.boot(bounds);
        Implementation impl = kernel == null ? null : new Implementation(kernel, bounds);

        List<State> states = new ArrayList<>();
        for (long[] words : encoded) {
            Machine machine = decoder.decode(words, 1, words.length - 1);
            int own = 1 + decoder.wordsRead();
            if (kernel != null) {
                kernel.restore(Snapshot.unpacked(words, own, words.length - own));
            }
            states.add(state(machine, impl == null ? null : impl.hiddenState()));
        }
        return states;
    }

    private static State state(Machine machine, @Nullable HiddenState hiddenState) {
        Bounds b = machine.bounds();
        List<String> frames = new ArrayList<>();
        List<String> slots = new ArrayList<>();
        for (int frame = 0; frame < b.pages(); frame++) {
            StringBuilder text = new StringBuilder();
            for (int granule = 0; hiddenState != null && granule < b.granules(); granule++) {
                text.append(hiddenState.tag(frame, granule));
            }
            frames.add(text + (hiddenState == null ? "" : "/" + hiddenState.dirtyLines(frame)));
        }
        for (int slot = 0; slot < b.slots(); slot++) {
            StringBuilder text = new StringBuilder();
            if (hiddenState != null) {
                text.append(hiddenState.data(slot)).append(hiddenState.hasSavedTags(slot) ? 'r' : '-');
                for (int granule = 0; hiddenState.hasSavedTags(slot) && granule < b.granules(); granule++) {
                    text.append(hiddenState.savedTag(slot, granule));
                }
            }
            slots.add(text.toString());
        }
        return new State(machine, frames, slots);
    }
}
