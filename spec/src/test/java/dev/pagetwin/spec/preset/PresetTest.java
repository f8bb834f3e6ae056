package dev.pagetwin.spec.preset;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.V0;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PresetTest {
    /** Larger presets are skipped, since they have millions of ways to call mremap. */
    private static final int MAX_VAS = 20;

    private static Stream<DynamicTest> forEachPreset(Consumer<Preset> check) {
        return forEachPreset(Presets.HAND_WRITTEN, check);
    }

    private static Stream<DynamicTest> forEachPreset(List<Preset> presets, Consumer<Preset> check) {
        return presets.stream().map(p -> DynamicTest.dynamicTest(p.name(), () -> check.accept(p)));
    }

    private static List<Op> operations(List<List<Op>> kinds) {
        return kinds.stream().flatMap(List::stream).toList();
    }

    @Test
    void namesAreUniqueAndPlain() {
        List<String> names = Presets.HAND_WRITTEN.stream().map(Preset::name).toList();
        assertThat(names).doesNotHaveDuplicates().allMatch(name -> name.matches("[a-z]+(-[a-z]+)*"));
    }

    @Test
    void noTwoPresetsAreTheSameMachine() {
        Set<Object> machines = new HashSet<>();
        Presets.HAND_WRITTEN.forEach(p -> machines.add(List.of(p.bounds(), p.paths(), p.disabled())));
        assertThat(machines).hasSameSizeAs(Presets.HAND_WRITTEN);
    }

    @TestFactory
    Stream<DynamicTest> everyFrozenPatternDisablesAnOperation() {
        return forEachPreset(preset -> {
            List<List<Op>> alphabet = preset.alphabet();
            Map<String, Integer> sizes = new HashMap<>();
            for (int i = 0; i < Ops.KINDS.size(); i++) {
                sizes.put(Ops.KINDS.get(i).name(), alphabet.get(i).size());
            }
            for (String text : preset.disabled()) {
                String kind = text.split(" ")[0];
                Set<String> others = new HashSet<>(preset.disabled());
                Ops.KINDS.stream()
                        .map(OpKind::name)
                        .filter(name -> !name.equals(kind))
                        .forEach(others::add);
                others.remove(text);
                Preset without =
                        new Preset(preset.name(), preset.description(), preset.bounds(), preset.paths(), others);
                assertThat(sizes.get(kind))
                        .as(text)
                        .isLessThan(operations(without.alphabet()).size());
            }
        });
    }

    @TestFactory
    Stream<DynamicTest> theAlphabetIsEverythingThatIsNotFrozen() {
        return forEachPreset(
                Presets.HAND_WRITTEN.stream()
                        .filter(p -> p.bounds().vas() <= MAX_VAS)
                        .toList(),
                preset -> {
                    List<List<Op>> alphabet = preset.alphabet();
                    assertThat(alphabet).hasSameSizeAs(Ops.KINDS);
                    for (int i = 0; i < alphabet.size(); i++) {
                        OpKind kind = Ops.KINDS.get(i);
                        List<Op> expected = new ArrayList<>(kind.all(preset.bounds()));
                        expected.removeIf(frozen(preset, kind));
                        assertThat(alphabet.get(i)).as(kind.name()).isEqualTo(expected);
                    }
                });
    }

    /** Decides from an operation's text whether it is disabled, independently of the preset's own code. */
    private static Predicate<Op> frozen(Preset preset, OpKind kind) {
        boolean off = Preset.OPTIONAL_PATHS.contains(kind.codePath())
                && !preset.paths().contains(kind.codePath());
        boolean unmanaged = kind.codePath().equals(Preset.STORAGE)
                && preset.bounds().regions().isEmpty();
        if (off || unmanaged || preset.disabled().contains(kind.name())) {
            return _ -> true;
        }
        if (preset.disabled().stream().noneMatch(text -> text.startsWith(kind.name() + " "))) {
            return _ -> false;
        }
        return op -> isFrozen(preset, kind, op.toString());
    }

    private static boolean isFrozen(Preset preset, OpKind kind, String op) {
        String text = op.toLowerCase(Locale.ROOT)
                .replace("=true", "=yes")
                .replace("=false", "=no")
                .replace("=null", "=none");
        String[] args = text.substring(text.indexOf('[') + 1, text.length() - 1).split(", ");
        return Stream.of(args).anyMatch(arg -> preset.disabled().contains(kind.name() + " " + arg));
    }

    @Test
    void theCoreNamesPathsThatExist() {
        assertThat(Ops.KINDS.stream().map(OpKind::codePath)).containsAll(Preset.CORE);
    }

    @TestFactory
    Stream<DynamicTest> everyPresetCanPage() {
        return forEachPreset(preset -> {
            Set<String> names = preset.alphabet().stream()
                    .filter(kind -> !kind.isEmpty())
                    .map(kind -> Ops.kindOf(kind.get(0)).name())
                    .collect(Collectors.toSet());
            if (names.contains("pmd.fault") && !names.contains("fault")) {
                assertThat(names).as("what is paged is split first").contains("pmd.split", "ldg");
                return;
            }
            if (preset.paths().contains("batch") && !names.contains("fault")) {
                assertThat(names).as("entries that stay present").contains("large.fault", "load");
                // With blocks of 16, the only stores are those that race.
                assertThat(names.contains("store") || preset.bounds().cont() == 16)
                        .isTrue();
                return;
            }
            if (preset.paths().contains("split") && !names.contains("fault")) {
                assertThat(names).as("folios that are split where they are").contains("large.fault", "split", "ldg");
                return;
            }
            if (!preset.bounds().regions().isEmpty()) {
                assertThat(names)
                        .as("pages that are tagged, by one fault or another")
                        .contains("stg", "ldg", "mmap");
                assertThat(names).containsAnyOf("fault", "large.fault");
                return;
            }
            assertThat(names)
                    .contains("reclaim.drop", "swap-in.read")
                    .containsAnyElementsOf(names.contains("stg") ? List.of("ldg") : List.of("tag-range", "tag-heap"));
            if (names.contains("mmap")) {
                assertThat(names).contains("reclaim.add-to-swap", "swap-in.map").containsAnyOf("fault", "large.fault");
            } else {
                assertThat(names).contains("shmem.mmap", "shmem.fault", "pageout.writepage", "shmem.swap-in");
            }
        });
    }

    @Test
    void eachPresetHasItsOwnDescription() {
        assertThat(Presets.HAND_WRITTEN.stream().map(Preset::description).toList())
                .doesNotHaveDuplicates()
                .noneMatch(String::isBlank);
    }

    /** Some bugs need three paths at once, such as THP, mremap and migration. */
    @Test
    void anyThreePathsShareAPreset() {
        List<String> paths = Stream.concat(Preset.OPTIONAL_PATHS.stream(), Stream.of(Preset.STORAGE))
                .toList();
        for (String a : paths) {
            for (String b : paths) {
                List<Preset> withBoth = Presets.HAND_WRITTEN.stream()
                        .filter(p -> p.enablesPath(a) && p.enablesPath(b))
                        .toList();
                assertThat(paths)
                        .as("with %s and %s", a, b)
                        .allMatch(c -> withBoth.stream().anyMatch(p -> p.enablesPath(c)));
            }
        }
    }

    /**
     * Each step is in the preset. The child then has both pages at new addresses, and the parent has lost one of them.
     */
    @Test
    void twoUnrelatedPagesInSwapAreForkedMovedZappedAndBroughtBack() {
        List<Op> steps = new ArrayList<>(List.of(new Mmap(A, V0, 4, Prot.RW, true)));
        for (int i = 0; i < 2; i++) {
            steps.addAll(List.of(
                    new Fault(A, Va.of(i), /* write= */ true, P0),
                    new Stg(A, Va.of(i), 0, 1),
                    new Reclaim.AddToSwap(P0, SlotId.of(i)),
                    new Reclaim.Unmap(A, Va.of(i), Op.Alloc.OK, Op.Alloc.OK),
                    new Reclaim.Writeback(P0, Op.Alloc.OK),
                    new Reclaim.Drop(P0, false)));
        }
        steps.addAll(List.of(new Fork(A, B), new Fork.CopyPte(A, Op.Alloc.OK), new Fork.CopyPte(A, Op.Alloc.OK)));
        steps.addAll(List.of(new Swapoff(), new Mremap(B, V0, 2, 2, Va.of(2)), new Mremap.MovePte(B, Op.Alloc.OK)));
        steps.addAll(List.of(new Madvise(A, V0, 1, Advice.DONTNEED), new Zap(A), new Mremap.MovePte(B, Op.Alloc.OK)));
        steps.addAll(List.of(new SwapIn.Lookup(B, Va.of(2)), new SwapIn.Read(B, P0, false), new SwapIn.Map(B)));
        steps.addAll(List.of(new Readahead(SlotId.of(1), P1), new Unuse(A, Va.of(1)), new Unuse(B, Va.of(3))));
        steps.addAll(List.of(new FreeSwap(P0), new FreeSwap(P1), new Swapoff.Finish()));

        Preset preset = Presets.get("tiny-two-swapped");
        assertThat(operations(preset.alphabet())).containsAll(steps);
        Machine machine = Machine.boot(preset.bounds());
        for (Op step : steps) {
            Outcome outcome = step.apply(machine);
            assertThat(outcome.result()).as("%s", step).isEqualTo(Result.OK);
            machine = outcome.machine();
        }
        assertThat(new Ldg(B, Va.of(3), 0).apply(machine).result()).isEqualTo(new Result.Value(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"fork+mprotect", "mremap+mprotect", "swap+fork+mprotect", "swap+mremap+mprotect"})
    void protNoneMeetsForkAndMremap(String name) {
        assertThat(operations(Presets.get(name).alphabet())).contains(new Mprotect(A, V0, 1, Prot.NONE, true));
    }

    // ---- families

    @Test
    void aFamilyIsAllPresetsWithItsPrefix() {
        List<Preset> tiny = Presets.presetOrFamily("tiny");
        assertThat(tiny).hasSizeGreaterThan(1).allMatch(p -> p.name().startsWith("tiny-"));
        assertThat(tiny)
                .containsExactlyElementsOf(Presets.HAND_WRITTEN.stream()
                        .filter(p -> p.name().startsWith("tiny-"))
                        .toList());
        assertThat(Presets.presetOrFamily("small"))
                .allMatch(p -> p.family().equals("small"))
                .isNotEmpty();
    }

    @Test
    void aPresetsNameSelectsOnlyThatPreset() {
        for (Preset preset : Presets.HAND_WRITTEN) {
            assertThat(Presets.named(preset.name())).isSameAs(preset);
            assertThat(Presets.presetOrFamily(preset.name())).containsExactly(preset);
        }
    }

    @Test
    void anUnknownNameIsNoPresetAndNoFamily() {
        assertThat(Presets.named("nonsense")).isNull();
        assertThat(Presets.presetOrFamily("nonsense")).isEmpty();
        assertThat(Presets.named("tiny")).as("a family is not a preset").isNull();
        assertThat(Presets.presetOrFamily("tiny-")).isEmpty();
    }
}
