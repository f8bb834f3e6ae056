package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.cli.site.SitePages.Link;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Generates a page with each operation's code, its "rule", and pages for the source files that the code links to. */
final class RulePages {
    private final SitePages pages;

    private final RecordedArrows recorded;

    private final Map<OpKind, RuleView> rules = new HashMap<>();

    private final Set<String> sourceFiles = new HashSet<>();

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
    }

    ChapterView addChapter(String name) {
        return new ChapterView(
                name,
                Ops.KINDS.stream()
                        .filter(kind -> kind.chapter().equals(name))
                        .sorted(Comparator.comparing(OpKind::name))
                        .map(this::addRuleOnce)
                        .toList());
    }

    RuleView addRuleOnce(OpKind operation) {
        return rules.computeIfAbsent(operation, this::addRule);
    }

    private RuleView addRule(OpKind operation) {
        RuleSource source = RuleSource.of(operation);
        addSource(source.file());
        RuleView rule = new RuleView(
                operation.name(),
                operation.kernelFunction(),
                source.comment(),
                source.file(),
                CodeHighlighter.highlight(source.file(), source.code()));
        List<Arrow> arrows = recorded.traces().all().stream()
                .filter(trace -> trace.operation() == operation)
                .map(ArrowTrace::arrow)
                .toList();
        pages.addFromTemplate(
                rule.link().address(),
                /* template= */ "rule",
                /* title= */ operation.name(),
                Map.of("rule", rule, "arrows", arrows));
        pages.addToSearch(rule.link(), rule.function(), rule.comment());
        return rule;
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
