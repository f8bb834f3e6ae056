package dev.pagetwin.checker.linux.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.jqwik.JunitCheck;
import dev.pagetwin.checker.jqwik.LockstepChains;
import dev.pagetwin.checker.jqwik.RunsLitmusTests;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.LitmusFiles;
import dev.pagetwin.checker.litmus.check.LitmusDesigns;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import net.jqwik.api.Example;
import org.apiguardian.api.API;
import org.opentest4j.TestAbortedException;

/**
 * A base class that runs litmus tests on a design, as {@code pagetwin linux run --design} does: extend it and implement
 * {@link #design}. If the design diverges, the counterexample file and its HTML report are written to {@link #reports}.
 */
@API(status = API.Status.MAINTAINED, since = "4.0")
public abstract class LitmusContract implements RunsLitmusTests {
    /** The design, a class with a public constructor that takes the {@link #parameters}. */
    protected abstract Class<? extends DesignHooks> design();

    /** The arguments of the design's constructor; by default none. */
    protected List<?> parameters() {
        return List.of();
    }

    /** The directory with the {@code .litmus} files; by default {@code src/test/litmus}. */
    protected Path litmusTests() {
        return DEFAULT_DIRECTORY;
    }

    /** The output directory for counterexample files and HTML reports. */
    protected Path reports() {
        return JunitCheck.DEFAULT_REPORTS;
    }

    /** Whether the design also fails where it keeps its promises, but differs from the reference; by default not. */
    protected boolean strict() {
        return false;
    }

    /**
     * The design passes the litmus tests, and their claims hold. A test that the model cannot run is counted as
     * skipped.
     *
     * @throws AssertionError if a test fails, its {@code assume} lines leave no run, or the directory has no test
     * @throws TestAbortedException if all tests are skipped, or a limit of pagetwin leaves a test inconclusive
     * @throws IOException if the directory cannot be read
     * @throws BadInput if a test cannot be read, or has a mistake
     */
    @Example
    public void litmusTestsPass() throws IOException {
        List<Path> files = JunitCheck.files(litmusTests(), List.of(Litmus.EXTENSION));
        Design design = LockstepChains.load(design(), parameters());
        Compare compare = strict() ? Compare.STATE : Compare.REFINEMENT;
        LitmusDesigns.DesignUnderTest judged = new LitmusDesigns.DesignUnderTest(design.name(), design, compare);
        JunitCheck check = new JunitCheck(TEST, reports());
        check.run(context -> new LitmusDesigns(List.of(judged), check, context)
                .run(files.stream().map(LitmusFiles::read).toList()));
    }

    @Override
    @API(status = API.Status.INTERNAL, since = "4.0")
    public final Path directory() {
        return litmusTests();
    }
}
