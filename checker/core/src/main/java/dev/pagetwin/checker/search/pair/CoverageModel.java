package dev.pagetwin.checker.search.pair;

import dev.pagetwin.checker.engine.Expander;
import dev.pagetwin.checker.engine.Model;
import dev.pagetwin.checker.engine.Options;
import dev.pagetwin.checker.engine.Search;
import dev.pagetwin.checker.engine.SearchResult;
import dev.pagetwin.checker.search.CoveragePoints;
import dev.pagetwin.spec.preset.Preset;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Explores the specification to find the reachable coverage points ({@link CoveragePoints}). The set is independent of
 * the thread count; hit counts are not, because each thread counts a point once.
 */
public final class CoverageModel implements Model {
    private final PairModel model;
    private final Question question;
    private final ActionTable moves;

    private CoverageModel(Question question) {
        this.question = question;
        this.model = new PairModel(question);
        this.moves = new ActionTable(question.preset());
    }

    /**
     * The reachable coverage of a preset.
     *
     * @param spots the points reached; operation pairs count only if directly consecutive
     * @param states the number of states visited
     * @param exhausted whether all reachable states were visited
     */
    public record Reachable(Preset preset, CoveragePoints spots, long states, boolean exhausted) {}

    /**
     * Visits every state, with two steps of lookahead.
     *
     * @param depth the depth limit, or {@link Question#ANY}
     * @throws IOException if checkpoint or spill files cannot be used
     */
    public static Reachable met(Preset preset, int depth, Options options) throws IOException {
        CoverageModel model = new CoverageModel(Question.all(preset, null, true).within(depth));
        SearchResult outcome = new Search(model, options).run();
        List<Long> counters = outcome.counters();
        CoveragePoints spots = new CoveragePoints();
        for (int spot = 0; spot < CoveragePoints.ALL; spot++) {
            if (counters.get(CoverageCounters.NAMES.size() + spot) > 0) {
                spots.count(spot);
            }
        }
        boolean all = outcome.status() == SearchResult.Status.EXHAUSTED && counters.get(CoverageCounters.CUT) == 0;
        return new Reachable(preset, spots, outcome.distinct(), all);
    }

    @Override
    public String name() {
        return model.name() + ", spots";
    }

    @Override
    public List<String> actions() {
        return model.actions();
    }

    @Override
    public List<String> counters() {
        List<String> names = new ArrayList<>(CoverageCounters.NAMES);
        IntStream.range(0, CoveragePoints.ALL).forEach(spot -> names.add("spot " + spot));
        return names;
    }

    @Override
    public Keys keys() {
        return model.keys();
    }

    @Override
    public int payloadWords() {
        return model.payloadWords();
    }

    @Override
    public Expander expander() {
        return new CoverageExpander(new SpecExpander(question, moves, new CheckedStateCache(1 << 16)), question, moves);
    }
}
