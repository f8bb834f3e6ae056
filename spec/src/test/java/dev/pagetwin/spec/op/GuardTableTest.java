package dev.pagetwin.spec.op;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Walk;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.PathTest.Row;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tables of the path tests together leave nothing out. */
class GuardTableTest {
    private static final List<PathTest> PATHS = List.of(
            new MmapTest(),
            new RangeCallsTest(),
            new MprotectTest(),
            new MremapTest(),
            new AccessTest(),
            new ForkTest(),
            new ExitTest(),
            new ZapTest(),
            new FaultTest(),
            new CowTest(),
            new SwapInTest(),
            new ReclaimTest(),
            new SwapCacheTest(),
            new SwapoffTest(),
            new SwapDevicesTest(),
            new MlockTest(),
            new WillneedTest(),
            new BatchTest(),
            new AgeTest(),
            new MigrateTest(),
            new ShmemTest(),
            new ZeroPageTest(),
            new LazyFreeTest(),
            new KsmTest(),
            new LargeTest(),
            new LargeSwapInTest(),
            new WritableSwapInTest(),
            new LargeReuseTest(),
            new ReplaceFolioTest(),
            new SplitTest(),
            new CollapseTest(),
            new PtraceTest(),
            new SoftOfflineTest(),
            new PinTest(),
            new UnshareTest(),
            new ForkCopyTest(),
            new PmdTest(),
            new StorageTest(),
            new SwapInFreeTest(),
            new MigrateAllocTest(),
            new TaggedAllocTest(),
            new TagInitTest());

    private static Stream<Row> rows() {
        return PATHS.stream().flatMap(path -> path.rejections().stream());
    }

    private static Set<String> tabled() {
        return rows().map(row -> pair(row.kind(), row.expected())).collect(Collectors.toCollection(TreeSet::new));
    }

    private static String pair(String kind, Rejection rejection) {
        return kind + " " + rejection.text();
    }

    @Test
    void everyKindOfOperationIsRejectedSomewhere() {
        assertThat(rows().map(Row::kind).distinct())
                .containsExactlyInAnyOrderElementsOf(
                        Ops.KINDS.stream().map(OpKind::name).toList());
    }

    @Test
    void everyRejectionIsGivenSomewhere() {
        assertThat(rows().map(Row::expected).distinct())
                .containsExactlyInAnyOrderElementsOf(Arrays.asList(Rejection.values()));
    }

    @Test
    void declaredRejectionsMatchTheTable() {
        assertThat(tabled()).hasSameElementsAs(declared());
    }

    private static Set<String> declared() {
        Set<String> pairs = new TreeSet<>();
        Ops.KINDS.forEach(kind -> kind.rejections().forEach(rejection -> pairs.add(pair(kind.name(), rejection))));
        return pairs;
    }

    /** Many short runs that try each kind of operation in every state cover more than long ones. */
    @Test
    @Tag("slow")
    void everyRejectionInARandomRunIsDeclared() {
        Set<String> seen = new TreeSet<>();
        for (Preset preset : Presets.DEFAULT) {
            for (long seed = 1; seed <= 16; seed++) {
                rejectedInARandomRun(preset, seed, seen);
            }
        }
        assertThat(seen).hasSizeGreaterThan(500);
        assertThat(declared()).containsAll(seen);
    }

    private static void rejectedInARandomRun(Preset preset, long seed, Set<String> seen) {
        Walk walk = new Walk(preset, seed);
        for (int i = 0; i < 50; i++) {
            walk.step();
            for (List<Op> kind : Walk.alphabet(preset)) {
                Op op = kind.isEmpty() ? null : kind.get(walk.random().nextInt(kind.size()));
                Rejection rejection = op == null ? null : op.guard(walk.machine());
                if (rejection != null) {
                    seen.add(pair(Ops.kindOf(op).name(), rejection));
                }
            }
        }
    }
}
