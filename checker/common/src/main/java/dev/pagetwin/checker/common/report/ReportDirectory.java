package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.report.RunPage.Row;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** Writes the report and the counterexample of each test beside the index. */
final class ReportDirectory {
    /** Leaves room for a number and a temporary suffix in a file name of 255 bytes. */
    private static final int MAX_NAME_LENGTH = 120;

    private final Path directory;
    private final BackLinks.Target index;
    private final boolean writesTextReports;
    private final RunContext context;

    /** In lower case, since some file systems ignore case. */
    private final Set<String> takenPages = new HashSet<>(Set.of(RunPage.FILE));

    /** @param writesTextReports whether a test without an HTML report gets a page with its text */
    ReportDirectory(Path directory, String command, boolean writesTextReports, RunContext context) {
        this.directory = directory;
        this.index = new BackLinks.Target("← All results of pagetwin " + command, RunPage.FILE);
        this.writesTextReports = writesTextReports;
        this.context = context;
    }

    /** The name that a test's report gets if it is free. Of a long path, the end says most. */
    static String usualPageName(TestResult test) {
        String name = test.name().replaceAll("[^\\w.@-]", "-");
        String end = name.substring(Math.max(0, name.length() - MAX_NAME_LENGTH));
        return end.replaceFirst("^[.-]+(?=.)", "") + ".html";
    }

    /** The row names only the files that have been written. */
    Row write(TestResult test) {
        Path counterexample = test.counterexample();
        String file = counterexample == null ? "" : nameOrEmpty(() -> copy(counterexample));
        Supplier<String> html = test.html();
        String page = "";
        if (html != null) {
            page = nameOrEmpty(() -> writePage(test, html.get()));
        } else if (writesTextReports
                && (test.verdict() == Verdict.FAIL || !test.detail().isEmpty())) {
            page = nameOrEmpty(() -> writePage(test, RunPage.textReport(new Row(test, /* page= */ "", file))));
        }
        return new Row(test, page, file);
    }

    private String nameOrEmpty(Supplier<Path> writer) {
        AtomicReference<String> name = new AtomicReference<>("");
        context.tryWrite(() -> name.set(String.valueOf(writer.get().getFileName())));
        return name.get();
    }

    private Path copy(Path source) {
        String text;
        try {
            text = Files.readString(source);
        } catch (IOException e) {
            throw new BadInput(source + ": cannot be read, " + Output.reason(e));
        }
        Path file = Output.freeName(directory.resolve(String.valueOf(source.getFileName())), text);
        Output.writeOwn(file, text);
        return file;
    }

    private Path writePage(TestResult test, String html) {
        String text = BackLinks.addTo(html, index, List.of());
        // Two tests may have the same name, and the first one's report would count as an old one, free to replace.
        Path file = Output.freeName(
                directory.resolve(usualPageName(test)), text, name -> takenPages.contains(lowerCaseName(name)));
        takenPages.add(lowerCaseName(file));
        Output.writeOwn(file, text);
        return file;
    }

    private static String lowerCaseName(Path file) {
        return String.valueOf(file.getFileName()).toLowerCase(Locale.ROOT);
    }
}
