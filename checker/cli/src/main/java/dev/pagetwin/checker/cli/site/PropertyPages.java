package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.cli.site.PropertyExamples.Example;
import dev.pagetwin.checker.cli.site.SitePages.Link;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The properties that the index lists, and a page with the counterexample of each. */
final class PropertyPages {
    private final SitePages pages;
    private final PropertyExamples examples = new PropertyExamples();
    private final Set<String> listed = new HashSet<>();

    /** For the id of a seeded bug, the properties of which it is the example. */
    private final Map<String, List<Link>> propertiesByBug = new LinkedHashMap<>();

    record Property(String name, String sentence, Example example) {}

    record Kind(String heading, List<Property> properties) {}

    PropertyPages(SitePages pages) {
        this.pages = pages;
    }

    List<Kind> addModelProperties() {
        List<Property> invariants = Invariants.ALL.stream()
                .map(invariant -> addProperty(invariant.name(), invariant.sentence()))
                .toList();
        List<Property> monitors = Monitors.ALL.stream()
                .map(monitor -> addProperty(monitor.name(), monitor.sentence()))
                .toList();
        List<Property> progress = Stream.of(Liveness.values())
                .map(liveness -> addProperty(liveness.property(), liveness.sentence()))
                .toList();
        return List.of(
                new Kind("The invariants of every state or step", invariants),
                new Kind("The monitors of the stores and flushes within a step", monitors),
                new Kind("The progress properties", progress));
    }

    private Property addProperty(String name, String sentence) {
        Example example = examples.ofProperty(name);
        list(name, sentence, example.bug().id());
        return new Property(name, sentence, example);
    }

    /** Adds the rules for real kernels that are not listed yet. */
    List<LinuxFindings.Rule> addKernelRules() {
        List<LinuxFindings.Rule> rules = LinuxFindings.supplied().stream()
                .flatMap(findings -> findings.rules().stream())
                .filter(rule -> !listed.contains(rule.name()))
                .toList();
        rules.forEach(rule -> list(rule.name(), rule.sentence(), rule.modelBug()));
        return rules;
    }

    private void list(String name, String sentence, String bug) {
        Link link = new Link(name, SpecSite.INDEX + "#" + name);
        listed.add(name);
        pages.addToSearch(link, /* function= */ "", sentence);
        if (!bug.isEmpty()) {
            propertiesByBug.computeIfAbsent(bug, _ -> new ArrayList<>()).add(link);
        }
    }

    /** Call this last, since a page links to every property of which it is the example. */
    void addCounterexamples() {
        propertiesByBug.forEach((bug, properties) -> {
            Example example = examples.ofBug(bug);
            Design design = example.bug().design();
            RecordedRun run = RecordedRun.of(example.cex(), design);
            Counterexample replayed = example.cex().withThrowSiteOf(run.divergence());
            CexPage page = CexPage.ofFailure(replayed, run, design, "pagetwin replay " + bug);
            pages.addRun(example.page(), page.html(), properties);
        });
    }
}
