package dev.pagetwin.checker.linux.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.jqwik.JunitCheck;
import dev.pagetwin.checker.jqwik.LockstepChains;
import dev.pagetwin.checker.jqwik.RunsLitmusTests;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.LitmusFiles;
import dev.pagetwin.checker.litmus.check.LitmusDesigns;
import dev.pagetwin.checker.model.check.UnrunFiles;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Example;
import org.apiguardian.api.API;
import org.opentest4j.TestAbortedException;

/**
 * A base class for running litmus tests on a design from jqwik, as {@code pagetwin linux run --design} does on the
 * command line. Extend it, and implement {@link #design}.
 *
 * <p>If the design departs from the specification, a counterexample file and its HTML report are written to
 * {@link #reports}.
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

    /**
     * Whether the design must behave exactly like pagetwin's own implementation. By default it need not: it must only
     * keep the rules for all designs, such as that no tag is lost.
     */
    protected boolean strict() {
        return false;
    }

    /**
     * Runs the litmus tests on the design, and checks their assertions. A test that the model cannot run is counted as
     * skipped.
     *
     * @throws AssertionError if a test fails, if the directory has no test, or if the result is inconclusive, for
     *     example because no run of a case meets its {@code assume} lines
     * @throws TestAbortedException if all tests are skipped, or a limit of pagetwin leaves a test inconclusive
     * @throws IOException if the directory cannot be read
     * @throws BadInput if a test cannot be read or has a mistake, or if the class is not a usable design
     */
    @Example
    public void litmusTestsPass() throws IOException {
        List<Path> files = JunitCheck.files(litmusTests(), List.of(Litmus.EXTENSION));
        Design design = LockstepChains.load(design(), parameters());
        Compare compare = strict() ? Compare.STATE : Compare.REFINEMENT;
        LitmusDesigns.DesignUnderTest underTest = new LitmusDesigns.DesignUnderTest(design.name(), design, compare);
        JunitCheck check = new JunitCheck(TEST, reports()); // TEST is the name of this method
        UnrunFiles unrun = new UnrunFiles();
        List<Litmus> tests = new ArrayList<>();
        files.forEach(file -> unrun.attempt(file.toString(), file, () -> tests.add(LitmusFiles.read(file))));
        unrun.rejectIfNothingRuns(tests.size());
        check.run(context -> unrun.addTo(new LitmusDesigns(List.of(underTest), check, context).run(tests), context));
    }

    @Override
    @API(status = API.Status.INTERNAL, since = "4.0")
    public final Path directory() {
        return litmusTests();
    }
}
