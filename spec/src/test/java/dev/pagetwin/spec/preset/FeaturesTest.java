package dev.pagetwin.spec.preset;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FeaturesTest {
    private static final MmId A = MmId.of(0);

    @Test
    void combinesTheLinesWhoseConditionsHold() {
        FeatureTable table = FeatureTable.parse("""
    part BASE
        on    mmap, load
    part WIDE
        size  vas=3
    feature one  the first
        uses  WIDE
        on    store  if !two
        on    mremap  if two|three
    feature two  the second
        size  vas=2 pages=2
        off   load, mmap len!=2
    feature three  the third
        on    stg  if MANY
    """);
        assertThat(table.generate(List.of("one")).operations()).containsExactly("mmap", "store", "load");
        Preset pair = table.generate(List.of("one", "two"));
        assertThat(pair.operations()).containsExactly("mmap", "mremap");
        assertThat(pair.disabled()).contains("mmap len=1", "mmap len=3").doesNotContain("mmap len=2");
        assertThat(List.of(pair.bounds().vas(), pair.bounds().pages())).containsExactly(3, 2);
        assertThat(table.generate(List.of("two", "three")).operations()).doesNotContain("stg");
        assertThat(table.generate(List.of("one", "two", "three")).operations()).contains("stg");
    }

    @ParameterizedTest
    @CsvSource({
        "on mmop, unknown operation mmop",
        "size colour=1, unknown bound colour",
        "set fast, unknown option fast",
        "on mmap if !forks, unknown feature or part forks",
        "uses WIDE, unknown feature or part WIDE",
        "of mmap, found of"
    })
    void rejectsUnknownWords(String line, String error) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> FeatureTable.parse("part BASE\n    " + line))
                .withMessageStartingWith("features.txt: " + error);
    }

    @Test
    void eachPairIsAPresetOrHasAReason() {
        int features = Features.ALL.size();
        assertThat(Presets.presetOrFamily("pairs").size()
                        + Features.incompatiblePairs().size())
                .isEqualTo(features * (features - 1) / 2);
        assertThat(Presets.named("contpte+shmem")).isNull();
        assertThat(Features.conflict(List.of("shmem", "fork", "contpte"))).contains("no large folios in shmem");
        assertThat(Features.ALL).noneMatch(feature -> feature.needs().isBlank());
    }

    @Test
    void everyOperationIsInAPresetThatIsExhausted() {
        List<String> missing =
                new ArrayList<>(Ops.KINDS.stream().map(OpKind::name).toList());
        Presets.exhaustible().forEach(preset -> missing.removeAll(preset.operations()));
        assertThat(missing)
                .as("operations that need an `on` line in features.txt")
                .isEmpty();
    }

    @Test
    void acceptsAnyFeatureOrderReleasesAndFormerNames() {
        assertThat(Presets.get("swapoff+fork")).isSameAs(Presets.get("tiny-unuse"));
        assertThat(Presets.get("swapoff+fork@linux-7.3").features()).containsExactly("fork", "swapoff");
        assertThat(Presets.named("fork+")).isNull();
        List<String> aliases = TableText.read("presets.txt")
                .lines()
                .filter(line -> line.startsWith("alias "))
                .map(line -> Presets.get(line.split(" ")[1]).name())
                .toList();
        assertThat(aliases)
                .isNotEmpty()
                .isSubsetOf(Presets.exhaustible().stream().map(Preset::name).toList());
    }

    @Test
    void featuresMeetOnlyOnOnePage() {
        Meeting meeting = new Meeting(List.of("mremap", "swapoff"));
        Va first = Va.of(0);
        Mmap mmap = new Mmap(A, first, 1, Prot.RW, true);
        Machine twoPages = after(
                Machine.boot(Presets.get("swap+mremap").bounds()),
                mmap,
                new Fault(A, first, /* write= */ true, Pfn.of(0)),
                new Mremap(A, first, 1, 1, Va.of(1)),
                new Mremap.MovePte(A, Op.Alloc.OK),
                mmap,
                new Fault(A, first, /* write= */ true, Pfn.of(1)));
        Op swapMoved = new Reclaim.AddToSwap(Pfn.of(0), SlotId.of(0));
        Op swapOther = new Reclaim.AddToSwap(Pfn.of(1), SlotId.of(0));
        Op swapoff = new Swapoff(SwapDeviceId.FIRST);
        assertThat(meeting.happensIn(after(twoPages, swapMoved, swapoff))).isTrue();
        assertThat(meeting.happensIn(after(twoPages, swapOther, swapoff))).isFalse();
        assertThat(meeting.happensIn(after(twoPages, swapMoved))).isFalse();
    }

    @Test
    void aCopyOfTheZeroPageDoesNotMeetZap() {
        Meeting meeting = new Meeting(List.of("zap", "zero-page"));
        Va va = Va.of(0);
        Machine read = after(
                Machine.boot(Presets.get("zap+zero-page").bounds()),
                new Mmap(A, va, 1, Prot.RW, true),
                new ZeroPage.Fault(A, va));
        Op munmap = new Munmap(A, va, 1);

        assertThat(meeting.happensIn(after(read, munmap))).isTrue();
        assertThat(meeting.happensIn(after(read, new ZeroPage.Cow(A, va, Pfn.of(0)), munmap)))
                .isFalse();
    }

    @Test
    void thpMeetsCollapseOnlyWhileAThpIsBeingCollapsed() {
        Meeting meeting = new Meeting(List.of("thp", "collapse"));
        Va va = Va.of(0);
        Machine mapped = after(
                Machine.boot(Presets.get("thp+collapse").bounds()),
                new Mmap(A, va, /* len= */ 2, Prot.RW, /* mte= */ true));
        Op thpFault = new Pmd.Fault(A, va, Pfn.of(0));
        Op smallFault = new Fault(A, va, /* write= */ true, Pfn.of(0));
        Op splitPmd = new Pmd.Split(A, va, /* freeze= */ false);
        Op collapse = new Collapse(A, va, /* order= */ 1, Pfn.of(2), /* busy= */ false);

        assertThat(meeting.happensIn(after(mapped, thpFault))).isFalse();
        assertThat(meeting.happensIn(after(mapped, thpFault, splitPmd))).isFalse();
        assertThat(meeting.happensIn(after(mapped, smallFault, collapse))).isFalse();
        assertThat(meeting.happensIn(after(mapped, thpFault, splitPmd, collapse)))
                .isTrue();
    }

    private static Machine after(Machine start, Op... ops) {
        Machine machine = start;
        for (Op op : ops) {
            assertThat(op.guard(machine)).as(op.toString()).isNull();
            machine = op.step(machine).machine();
        }
        return machine;
    }
}
