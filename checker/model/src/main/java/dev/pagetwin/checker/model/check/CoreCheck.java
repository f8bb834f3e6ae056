package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.explore.SwapTieModel;
import dev.pagetwin.checker.model.explore.core.CoreExplorer;
import dev.pagetwin.checker.model.explore.core.CoreSizes;
import dev.pagetwin.checker.model.explore.core.CoreStep;
import dev.pagetwin.checker.model.explore.core.SizedCore;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.report.CoreReport;
import dev.pagetwin.checker.model.verdict.SearchEvidence.CoreSearch;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The stage of {@code check} that exhausts each core, and holds the operations of a few presets to the core for swap. */
public final class CoreCheck {
    /** Small presets that together take every step of the core for swap. The tests have the others. */
    public static final List<String> PRESETS =
            List.of("swap+zap", "swap+mremap+swapoff", "swap+mprotect+swapoff", "swap+fork+zap");

    private CoreCheck() {}

    /** Stops at the first search that does not pass. */
    static CoreReport run(int threads, RunContext context) {
        List<SizedCore> cores = CoreSizes.all();
        int parts = cores.size() + PRESETS.size();
        List<CoreSearch> searches = new ArrayList<>();
        long states = 0;
        for (SizedCore core : cores) {
            context.progress().at("searching " + core.core(), searches.size(), parts);
            CoreExplorer.Outcome outcome = CoreExplorer.explore(core, context.stop());
            searches.add(evidence(core, outcome));
            if (!outcome.exhausted()) {
                return new CoreReport("", searches);
            }
            states += outcome.states();
        }
        Options options = Options.defaults().withWorkers(threads).withStop(context.stop());
        long transitions = 0;
        for (String preset : PRESETS) {
            context.progress().at("tying the core to " + preset, searches.size(), parts);
            Model model = new SwapTieModel(Presets.get(preset));
            SearchResult result = new Search(model, options).run();
            searches.add(evidence(model, result));
            if (result.status() != SearchResult.Status.EXHAUSTED) {
                return new CoreReport("", searches);
            }
            transitions += result.transitions();
        }
        return new CoreReport(
                "swap, contpte and tag storage keep their invariants in all " + Phrases.count(states, "state")
                        + ", and the steps of swap explain all " + Phrases.count(transitions, "transition") + " of "
                        + Phrases.count(PRESETS.size(), "preset"),
                searches);
    }

    /** Describes the search of a core. */
    public static CoreSearch evidence(SizedCore core, CoreExplorer.Outcome outcome) {
        String broken = outcome.broken();
        if (broken != null) {
            return failure(
                    core.name(),
                    "breaks " + broken,
                    outcome.trace().stream().map(CoreStep::toString).toList());
        }
        String message = outcome.exhausted()
                ? Phrases.count(outcome.states(), "state")
                : core.name() + " was not exhausted: interrupted";
        return new CoreSearch(core.name(), message, List.of(), outcome.exhausted());
    }

    /** Describes the result of a search that ties a core to the running code. */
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
        return failure(
                model.name(),
                violation.property(),
                violation.trace().steps().stream()
                        .map(step -> actions.get(step.action()))
                        .toList());
    }

    private static CoreSearch failure(String name, String problem, List<String> steps) {
        List<String> trace = new ArrayList<>();
        for (String step : steps) {
            trace.add(String.format(Locale.ROOT, "%3d  %s", trace.size() + 1, step));
        }
        return new CoreSearch(name, name + " " + problem + " at step " + steps.size(), trace, /* exhausted= */ false);
    }
}
