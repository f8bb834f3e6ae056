package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictLine;
import dev.pagetwin.checker.common.text.Wrap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Formats the result of a run as text, JSON or HTML. */
public record RunReport(String command, RunResult result) {
    /** The limit for each list in the short report, since one bug usually fails many tests in the same way. */
    private static final int MAX_TESTS_SHOWN = 3;

    private static final Pattern LINK = Pattern.compile("(?<=href=\")[^\"]+");

    public List<String> longText(Colours colours, boolean quiet) {
        List<String> lines = new ArrayList<>();
        for (TestResult test : result.tests()) {
            if (!quiet || test.isNewFailure()) {
                lines.addAll(testLines(test, colours));
            }
        }
        if (!quiet) {
            lines.addAll(whatWasTested());
        }
        return lines;
    }

    public List<String> shortText(Colours colours) {
        List<String> lines = new ArrayList<>();
        addNewFailures(lines, colours);
        if (result.verdict() == Verdict.INCONCLUSIVE) {
            result.tests().stream()
                    .filter(test -> test.isInconclusive() && !test.detail().isEmpty())
                    .limit(MAX_TESTS_SHOWN)
                    .forEach(test -> addParagraph(lines, testLines(test, colours)));
        }
        addParagraph(lines, whatWasTested());
        return List.copyOf(lines);
    }

    private List<String> whatWasTested() {
        return result.summary();
    }

    private void addNewFailures(List<String> lines, Colours colours) {
        int withoutCounterexample = 0;
        for (TestResult test : result.tests()) {
            if (!test.isNewFailure()) {
                continue;
            }
            boolean hasCounterexample = test.counterexample() != null;
            if (!hasCounterexample) {
                withoutCounterexample++;
            }
            if (hasCounterexample || withoutCounterexample <= MAX_TESTS_SHOWN) {
                addParagraph(lines, testLines(test, colours));
            }
        }
        int omitted = withoutCounterexample - MAX_TESTS_SHOWN;
        if (omitted > 0) {
            String whereToLook =
                    result.hasCompleteReport() ? " in the complete report" : "; --json lists every failure";
            addParagraph(lines, List.of("and " + omitted + " more" + whereToLook));
        }
    }

    private static void addParagraph(List<String> lines, List<String> paragraph) {
        if (!paragraph.isEmpty()) {
            lines.addAll(paragraph);
            lines.add("");
        }
    }

    public static List<String> testLines(TestResult test, Colours colours) {
        List<String> lines = new ArrayList<>();
        lines.add(Output.oneLine(test.name()) + ":");
        Wrap.words("  ", Output.oneLine(test.text())).forEach(line -> lines.add(colours.verdict(test.verdict(), line)));
        test.detail().lines().forEach(lines::add);
        if (test.counterexample() != null) {
            lines.add("written to " + test.counterexample());
        }
        return lines;
    }

    public Record json() {
        Record extraMembers = result.json();
        return new Document(
                command,
                Output.lowerCaseName(result.verdict()),
                result.lastLine(),
                result.tests().stream().map(TestJson::of).toList(),
                extraMembers == null ? result.summary() : null,
                extraMembers);
    }

    public void writeHtml(Path directory, RunContext context) {
        Map<String, String> actualNames = new HashMap<>();
        BiConsumer<String, String> writer = (name, text) -> {
            Path file = Output.freeName(directory.resolve(name), text);
            Output.writeOwn(file, text);
            actualNames.put(name, String.valueOf(file.getFileName()));
        };
        for (TestResult test : result.tests()) {
            Supplier<String> html = test.html();
            Path file = test.counterexample();
            if (html != null) {
                context.tryWrite(() -> writer.accept(pageFileName(test), html.get()));
            }
            if (file != null) {
                context.tryWrite(() -> writer.accept(String.valueOf(file.getFileName()), read(file)));
            }
        }
        context.tryWrite(() -> Output.writeOwn(directory.resolve(RunPage.FILE), indexHtml(actualNames)));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be read, " + Output.reason(e));
        }
    }

    public static String pageFileName(TestResult test) {
        return test.name().replaceAll("[^\\w.@-]", "-") + ".html";
    }

    /** {@code actualNames} maps the usual name of each linked file to the name that it has got. */
    public String indexHtml(Map<String, String> actualNames) {
        Function<VerdictLine, String> customRenderer = result.html();
        String html =
                customRenderer == null ? defaultIndexHtml(actualNames) : customRenderer.apply(result.verdictLine());
        return LINK.matcher(html)
                .replaceAll(link -> Matcher.quoteReplacement(actualNames.getOrDefault(link.group(), link.group())));
    }

    private String defaultIndexHtml(Map<String, String> actualNames) {
        List<List<String>> rows = new ArrayList<>();
        for (TestResult test : result.tests()) {
            boolean hasOwnPage = test.html() != null;
            String page = actualNames.getOrDefault(pageFileName(test), pageFileName(test));
            rows.add(List.of(test.name(), test.text(), hasOwnPage ? "see " + page : test.detail()));
        }
        List<RunPage.Section> sections = new ArrayList<>(RunPage.Section.ofOutcomes(result.tests()));
        sections.add(new RunPage.Section(
                "Tests", /* note= */ "", /* plot= */ "", List.of("test", "result", "detail"), rows));
        return new RunPage(command, result.verdictLine(), whatWasTested(), /* found= */ List.of(), sections, json())
                .html();
    }

    /** {@code because} is the last line of the text report. {@code summary} is null if {@code target} is present. */
    private record Document(
            String command,
            String verdict,
            String because,
            List<TestJson> tests,
            @Json.OmitNull @Nullable List<String> summary,
            @Json.Inline @Nullable Record target) {}

    private record TestJson(
            String name,
            String verdict,
            String message,
            @Json.OmitNull @Nullable OutcomeRows outcomes,
            @Json.OmitNull @Nullable String detail,
            @Json.Inline @Nullable FailureJson failure) {
        static TestJson of(TestResult test) {
            // For a failure, FailureJson holds the detail instead.
            boolean includesDetail =
                    test.verdict() != Verdict.FAIL && !test.detail().isEmpty();
            return new TestJson(
                    test.name(),
                    Output.lowerCaseName(test.verdict()),
                    test.message(),
                    test.outcomes(),
                    includesDetail ? test.detail() : null,
                    test.verdict() == Verdict.FAIL ? FailureJson.of(test) : null);
        }
    }

    /** The members that only a failed test has. {@code counterexample} is null if no file was written. */
    private record FailureJson(
            String signature,
            boolean known,
            String detail,
            @Nullable String counterexample) {
        static FailureJson of(TestResult test) {
            Path file = test.counterexample();
            return new FailureJson(
                    test.signature(),
                    test.isKnownFailure(),
                    test.detail(),
                    file == null ? null : String.valueOf(file.getFileName()));
        }
    }
}
