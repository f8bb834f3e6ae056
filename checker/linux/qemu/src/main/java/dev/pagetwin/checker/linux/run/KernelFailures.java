package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.report.Redaction.Exposure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * Turns a kernel's failures into files and test results.
 *
 * @param exposure decides which failures are withheld
 */
public record KernelFailures(KernelTarget target, Capabilities kernel, RunContext context, Exposure exposure) {
    boolean withheld(Finding finding) {
        return exposure.withholds(finding);
    }

    /** A name that differs between programs and reveals nothing about them. */
    public static String name(Finding finding) {
        return String.format(
                Locale.ROOT,
                "%.60s-%08x",
                finding.failure().title().toLowerCase(Locale.ROOT).replaceAll("\\W+", "-"),
                finding.programs().toString().hashCode());
    }

    Path path(Finding finding, String fileName) {
        return (withheld(finding) ? target.privateDirectory() : context.out()).resolve(fileName);
    }

    public KernelCex cex(Finding finding, Path file) {
        return new KernelCex(
                kernel.release(),
                kernel.pageSize(),
                "pagetwin linux replay " + target.options() + " " + file.getFileName(),
                finding);
    }

    /** Writes a counterexample, and returns whether that worked. */
    boolean write(Finding finding, Path file) {
        return write(file, cex(finding, file).print(), withheld(finding));
    }

    /**
     * Writes any text, and returns whether that worked. If it is {@code withheld}, only the owner can enter its
     * directory.
     */
    boolean write(Path file, String text, boolean withheld) {
        return context.tryWrite(() -> {
            try {
                if (withheld) {
                    Directories.createPrivate(Directories.parent(file));
                }
            } catch (IOException e) {
                throw new BadInput(Directories.parent(file) + ": cannot be written, " + Output.reason(e));
            }
            Output.write(file, text);
        });
    }

    /** The rules for this bug: one that is confirmed, and that the base does not have, is in no released kernel. */
    KernelFailures of(Bug bug) {
        return new KernelFailures(target, kernel, context, exposureOf(bug));
    }

    /**
     * The rules for a failure that is not judged yet. Its program may crash the base, however harmless the failure is.
     */
    KernelFailures unjudged() {
        return target.base() == null ? this : new KernelFailures(target, kernel, context, Exposure.BUG_OF_BASE);
    }

    private Exposure exposureOf(Bug bug) {
        if (bug.harmsBase() || bug.isNew() && !bug.isBaseCleared()) {
            return Exposure.BUG_OF_BASE;
        }
        return isOfPatch(bug) || bug.isBoundedCache() ? Exposure.NONE : Exposure.SAME_FAILURE;
    }

    /** Whether the patch under test is shown to cause a bug. */
    boolean isOfPatch(Bug bug) {
        return target.base() != null && bug.isBaseCleared();
    }

    TestResult replayed(String name, Bug bug) {
        return of(bug).result(name, bug);
    }

    /** Writes the counterexample of a new bug. */
    TestResult found(Bug bug) {
        return of(bug).written(bug);
    }

    private TestResult written(Bug bug) {
        Finding finding = bug.finding();
        TestResult test = result(name(finding), bug);
        if (bug.known()) {
            return test;
        }
        Path file = path(finding, test.name() + Counterexamples.EXTENSION);
        boolean written = write(finding, file);
        if (withheld(finding)) {
            // Not withCounterexample: the HTML report would copy the file.
            return written ? test.withDetail(Redaction.ADVICE + "\nwritten to " + file) : test;
        }
        KernelCex cex = cex(finding, file);

        return written
                ? test.withCounterexample(file)
                        .withLocation(new TestResult.Location(
                                file.toString(), 1, finding.failure().title(), List.of()))
                : test.withDetail(cex.print());
    }

    private TestResult result(String name, Bug bug) {
        return Redaction.result(name, bug, target.base() != null, exposure);
    }
}
