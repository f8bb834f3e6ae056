package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.cli.site.SitePages.Link;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Generates a page with each operation's code, its "rule", and pages for the source files that the code links to. */
final class RulePages {
    private final SitePages pages;

    private final RecordedArrows recorded;

    private final Map<OpKind, RuleView> rules = new HashMap<>();

    private final Set<String> sourceFiles = new HashSet<>();

    private final Map<ArrowTrace, ExampleView> arrowExamples = new LinkedHashMap<>();

    private final OperationTraces otherTraces;

    /** {@code address} opens the example at its operation. */
    record ExampleView(String address, List<String> steps, boolean storesTag, boolean readsTagBack) {
        static ExampleView of(String page, TaggedExample example) {
            List<String> steps = example.run().steps().stream()
                    .map(step -> Ops.kindOf(step.op()).name())
                    .toList();
            return new ExampleView(
                    page + "#step-" + example.step(), steps, example.storesTag(), example.readsTagBack());
        }
    }

    /**
     * {@code function} is the Linux function modelled, or empty for an access by hardware. {@code file} has no
     * {@code .java}.
     */
    record RuleView(String name, String function, String comment, String file, List<CodeHighlighter.Span> spans) {
        Link link() {
            return new Link(name, "rules/" + name + ".html");
        }
    }

    record ChapterView(String name, List<RuleView> rules) {}

    RulePages(SitePages pages, RecordedArrows recorded) {
        this.pages = pages;
        this.recorded = recorded;
        this.otherTraces = new OperationTraces(recorded.traces());
    }

    void offerExample(ArrowTrace trace, ExampleView example) {
        arrowExamples.put(trace, example);
    }

    /** Call this after the diagrams have offered their examples. */
    ChapterView addChapter(String name) {
        return new ChapterView(
                name,
                Ops.KINDS.stream()
                        .filter(kind -> kind.chapter().equals(name))
                        .sorted(Comparator.comparing(OpKind::name))
                        .map(this::addPage)
                        .toList());
    }

    RuleView addRuleOnce(OpKind operation) {
        return rules.computeIfAbsent(operation, this::addRule);
    }

    private RuleView addRule(OpKind operation) {
        RuleSource source = RuleSource.of(operation);
        addSource(source.file());
        return new RuleView(
                operation.name(),
                operation.kernelFunction(),
                source.comment(),
                source.file(),
                CodeHighlighter.highlight(source.file(), source.code()));
    }

    private RuleView addPage(OpKind operation) {
        RuleView rule = addRuleOnce(operation);
        List<Arrow> arrows = recorded.traces().all().stream()
                .filter(trace -> trace.operation() == operation)
                .map(ArrowTrace::arrow)
                .toList();
        pages.addFromTemplate(
                rule.link().address(),
                /* template= */ "rule",
                /* title= */ operation.name(),
                Map.of(
                        "rule",
                        rule,
                        "arrows",
                        arrows,
                        "example",
                        exampleOf(operation, rule).stream().toList()));
        pages.addToSearch(rule.link(), rule.function(), rule.comment());
        return rule;
    }

    /** Prefers arm64, then a tag that comes back, and then a step that moves the tags. */
    private Optional<ExampleView> exampleOf(OpKind operation, RuleView rule) {
        // false sorts before true.
        Comparator<Map.Entry<ArrowTrace, ExampleView>> clearestFirst = Comparator.comparing(
                        (Map.Entry<ArrowTrace, ExampleView> entry) ->
                                entry.getKey().isSparcAdi())
                .thenComparing(entry -> !entry.getValue().readsTagBack())
                .thenComparing(entry -> !entry.getValue().storesTag())
                .thenComparing(entry -> entry.getKey().arrow().diagram() != Diagram.OVERVIEW)
                .thenComparingInt(entry -> entry.getValue().steps().size());
        return arrowExamples.entrySet().stream()
                .filter(entry -> entry.getKey().operation() == operation)
                .min(clearestFirst)
                .map(Map.Entry::getValue)
                .or(() -> otherTraces.endingWith(operation).map(trace -> addExample(trace, rule)));
    }

    private ExampleView addExample(OperationTraces.Trace trace, RuleView rule) {
        String page = "examples/" + rule.name() + ".html";
        TaggedExample example = TaggedExample.of(trace.preset(), trace.steps(), (_, _) -> true);
        String html = example.run().html("An example of " + rule.name(), Map.of(example.step(), rule.comment()));
        pages.addRun(page, html, List.of(rule.link()));
        return ExampleView.of(page, example);
    }

    /** Follows the file's links too. {@code file} has no {@code .java}, and is empty for a span without a link. */
    void addSource(String file) {
        if (file.isEmpty() || sourceFiles.contains(file)) {
            return;
        }
        sourceFiles.add(file);
        List<CodeHighlighter.Span> spans = CodeHighlighter.highlight(file, RuleSource.fileText(file));
        Link link = new Link(file + ".java", "source/" + file + ".html");
        pages.addFromTemplate(link.address(), /* template= */ "source", link.text(), Map.of("spans", spans));
        pages.addSourceToSearch(link, RuleSource.kernelNamesIn(file));
        spans.forEach(span -> addSource(span.file()));
    }
}
