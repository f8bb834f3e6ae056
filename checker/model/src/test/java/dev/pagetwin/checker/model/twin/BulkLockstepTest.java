package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.bulk.Bulk;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.statistics.Statistics;

/** Runs chains of {@link Bulk} calls against the specification's steps. */
class BulkLockstepTest extends BulkChains {
    private static final List<String> REQUIRED_EDGES = requiredEdges();

    @Property(seed = "1", tries = 500, edgeCases = EdgeCasesMode.NONE, afterFailure = AfterFailureMode.RANDOM_SEED)
    void fastPathsMatchSpecification(@ForAll("starts") BulkStart start, @ForAll("chains") ActionChain<BulkTwin> chain) {
        for (String edge : run(Bulk.class, start, chain).reached()) {
            Statistics.collect(edge);
        }
        Statistics.coverage(coverage -> {
            for (String edge : REQUIRED_EDGES) {
                coverage.check(edge).count(count -> count > 0);
            }
        });
    }

    @Example
    void coversEveryPublicCall() {
        List<String> calls = Stream.of(Bulk.class.getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()))
                .map(Method::getName)
                .filter(name -> !name.equals("batchedPtes"))
                .toList();
        assertThat(BulkCalls.class.getMethods()).extracting(Method::getName).containsExactlyInAnyOrderElementsOf(calls);
    }

    private static List<String> requiredEdges() {
        List<String> edges = new ArrayList<>();
        for (Method method : BulkCalls.class.getMethods()) {
            String call = method.getName();
            edges.add(call + " succeeds");
            if (!call.equals("setTags")) { // setTags has no runs
                edges.addAll(edgesOf(call, "block"));
                edges.add(call + " mixes fast and slow PTEs");
            }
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
