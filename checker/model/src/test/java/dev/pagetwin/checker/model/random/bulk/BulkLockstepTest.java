package dev.pagetwin.checker.model.random.bulk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.impl.bulk.FastLoop;
import dev.pagetwin.impl.bulk.TagPattern;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Mmap;
import dev.pagetwin.spec.op.Stg;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs {@link BulkCheck} on the unchanged implementation. */
class BulkLockstepTest {
    private static final List<String> CALLS_WITH_RUNS =
            List.of("fork", "exit", "munmap", "mprotect", "mremap", "populate", "swapOut", "swapIn", "swapoff");

    @Test
    void passesAndReachesEveryLoopSlabAndEdge() {
        BulkCheck check = BulkCheck.run(0, Stop.NEVER, Progress.NONE);
        assertThat(check.failure()).isNull();
        assertThat(check.stopped()).isFalse();
        assertThat(check.coverage().gaps()).isEmpty();
        assertThat(check.coverage().edges()).containsAll(requiredEdges());
        assertThat(check.coverage().batchedPtes()).isGreaterThan(5000);
        assertThat(check.coverage().slabPages()).isGreaterThan(500);
    }

    @Test
    void stoppedCheckReportsEverythingAsGap() {
        BulkCheck check = BulkCheck.run(0, () -> true, Progress.NONE);
        assertThat(check.stopped()).isTrue();
        assertThat(check.coverage().gaps())
                .hasSize(FastLoop.values().length + 2)
                .contains("the fast loop SWAP_IN never ran", "the slab of mte-slab was never used");
    }

    @Test
    void fewSavedPagesLeaveGaps() {
        PageSpan span = new PageSpan(0, 0, 4);
        List<BulkCall> calls =
                List.of(BulkCall.mmap(span, /* mte= */ true), BulkCall.populate(span, 0, 1), BulkCall.swapOut(span, 0));
        BulkCoverage coverage = new BulkCoverage();
        assertThat(new BulkChain(StoreDesign.SLAB, fourPages(), calls).run(coverage))
                .isNull();
        assertThat(coverage.summary()).isEqualTo("3 calls, 3 PTEs in fast loops, tags of 4 pages saved in slabs");
        assertThat(coverage.gaps())
                .contains(
                        "the slab of mte-slab never grew",
                        "the slab of mte-slab never reused an object",
                        "the fast loop SWAP_OUT never ran")
                .doesNotContain("the fast loop POPULATE never ran");
    }

    @Test
    void seedDeterminesCalls() {
        assertThat(calls(1).toString()).isEqualTo(calls(1).toString()).isNotEqualTo(calls(2).toString());
    }

    @Test
    void generatesEveryPublicCall() {
        List<String> methods = Stream.of(Bulk.class.getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()))
                .map(Method::getName)
                .filter(name -> !name.equals("batchedPtes"))
                .toList();
        assertThat(calls(0)).extracting(BulkCall::name).containsAll(methods);
    }

    @Test
    void specifiedSetTagsEqualsStgOnEachGranule() {
        TagPattern tags = new RandomTagRuns(1, 0);
        BulkSpecification atOnce = populatedSpecification();
        assertThat(atOnce.setTags(0, 1, 2, tags)).isEqualTo(Result.OK);
        BulkSpecification bySteps = populatedSpecification();
        for (int page = 0; page < 2; page++) {
            for (int granule = 0; granule < fourPages().granules(); granule++) {
                bySteps.step(new Stg(MmId.of(0), Va.of(1 + page), granule, tags.tag(page, granule)));
            }
        }
        assertThat(atOnce.machine()).isEqualTo(bySteps.machine());
    }

    private static Bounds fourPages() {
        return new Bounds(1, 4, 4, 4, 256, 16, 16, Profile.DEFAULT);
    }

    private static BulkSpecification populatedSpecification() {
        BulkSpecification spec = new BulkSpecification(fourPages());
        spec.step(new Mmap(MmId.of(0), Va.of(0), 4, Prot.RW, /* mte= */ true));
        spec.populate(0, 0, 4, 0, 1);
        return spec;
    }

    private static List<BulkCall> calls(long seed) {
        return BulkChains.generate(seed).stream()
                .flatMap(chain -> chain.calls().stream())
                .toList();
    }

    private static List<String> requiredEdges() {
        List<String> edges = new ArrayList<>();
        for (String call : CALLS_WITH_RUNS) {
            edges.addAll(edgesOf(call, "block"));
            edges.add(call + " mixes fast and slow PTEs");
        }
        for (String call : List.of("swapOut", "swapIn")) {
            edges.addAll(edgesOf(call, "slot word"));
            edges.addAll(edgesOf(call, "device"));
        }
        return edges;
    }

    private static List<String> edgesOf(String call, String unit) {
        return List.of(call + " starts " + unit, call + " ends " + unit, call + " crosses " + unit);
    }
}
