package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.explore.CoreRefinementModel;
import dev.pagetwin.checker.model.explore.core.CoreModel;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.explore.engine.ShortestTrace;
import dev.pagetwin.checker.model.report.CoreReport;
import dev.pagetwin.checker.model.verdict.SearchEvidence.CoreSearch;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The stage of {@code check} that exhausts the core specification, and holds the operations of a few presets to its steps. */
public final class CoreCheck {
    /** Two processes for fork, and two addresses for mremap. Both at once take a minute, and are left to a nightly test. */
    public static final List<Bounds> SIZES =
            List.of(new Bounds(2, 1, 2, 2, 1, 2, 1, Profile.DEFAULT), new Bounds(1, 2, 2, 2, 1, 2, 1, Profile.DEFAULT));

    /** Small presets that together take every step of the core. The tests have the others. */
    public static final List<String> PRESETS =
            List.of("swap+zap", "swap+mremap+swapoff", "swap+mprotect+swapoff", "swap+fork+zap");

    private CoreCheck() {}

    /** Stops at the first search that does not pass. */
    static CoreReport run(int threads, RunContext context) {
        Options options = Options.defaults().withWorkers(threads).withStop(context.stop());
        List<Model> models = new ArrayList<>();
        SIZES.forEach(size -> models.add(new CoreModel(size)));
        PRESETS.forEach(name -> models.add(new CoreRefinementModel(Presets.get(name))));
        List<CoreSearch> searches = new ArrayList<>();
        List<SearchResult> results = new ArrayList<>();
        for (Model model : models) {
            context.progress().at("searching the core", results.size(), models.size());
            SearchResult result = new Search(model, options).run();
            results.add(result);
            searches.add(evidence(model, result));
            if (result.status() != SearchResult.Status.EXHAUSTED) {
                return new CoreReport("", searches);
            }
        }
        long states = results.stream()
                .limit(SIZES.size())
                .mapToLong(SearchResult::distinct)
                .sum();
        long transitions = results.stream()
                .skip(SIZES.size())
                .mapToLong(SearchResult::transitions)
                .sum();
        return new CoreReport(
                "loses and leaks no tags in all " + Phrases.count(states, "state") + " of "
                        + Phrases.count(SIZES.size(), "size")
                        + ", and its steps explain all " + Phrases.count(transitions, "transition") + " of "
                        + Phrases.count(PRESETS.size(), "preset"),
                searches);
    }

    /** Describes the result of a search of the core, or of its refinement. */
    public static CoreSearch evidence(Model model, SearchResult result) {
        SearchResult.Violation violation = result.violation();
        if (violation == null) {
            String reason = result.reason();
            String message = reason == null
                    ? Phrases.count(result.distinct(), "state")
                    : model.name() + " was not exhausted: " + reason;
            return new CoreSearch(model.name(), message, List.of(), reason == null);
        }
        List<String> actions = model.actions();
        List<String> trace = new ArrayList<>();
        for (ShortestTrace.Step step : violation.trace().steps()) {
            trace.add(String.format(Locale.ROOT, "%3d  %s", trace.size() + 1, actions.get(step.action())));
        }
        String message = model.name() + " " + violation.property() + " at step " + trace.size();
        return new CoreSearch(model.name(), message, trace, /* exhausted= */ false);
    }
}
