package dev.pagetwin.checker.linux.cli;

import static dev.pagetwin.checker.cli.FrontEnds.assertAll;
import static dev.pagetwin.checker.cli.FrontEnds.failsIf;
import static dev.pagetwin.checker.cli.FrontEnds.ofJunit;

import dev.pagetwin.checker.cli.FrontEnds;
import dev.pagetwin.checker.cli.serve.LivePage;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.jqwik.DiscardOutput;
import dev.pagetwin.checker.linux.cli.serve.WholeCalls;
import dev.pagetwin.checker.linux.jqwik.LitmusContract;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.LitmusFiles;
import dev.pagetwin.checker.litmus.check.LitmusDesigns;
import dev.pagetwin.checker.litmus.run.CaseRunner;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.op.Op;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A litmus test gets the same verdict from every front end that runs it or its steps. */
@ExtendWith(DiscardOutput.class)
class LitmusVerdictTest {
    @TempDir
    private static Path classes;

    private static URLClassLoader examples;

    @TempDir
    private Path temp;

    @BeforeAll
    static void compileTheExamples() throws IOException {
        CompiledDesigns.compile(
                classes,
                Map.of("ByAddress", CompiledDesigns.example("ByAddress"), "BySlot", CompiledDesigns.example("BySlot")));
        examples = new URLClassLoader(new URL[] {classes.toUri().toURL()}, LitmusVerdictTest.class.getClassLoader());
    }

    @AfterAll
    static void closeTheExamples() throws IOException {
        examples.close();
    }

    /** No line reads a page back or frees all, so each failure is the cleanup's. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            example.ByAddress                    | mmap len=2 mte=yes; store len=2 data=1; stg len=2 tag=7; madvise.pageout len=2; munmap | FAIL
            example.BySlot                       | mmap len=2 mte=yes; store len=2 data=1; stg len=2 tag=7; madvise.pageout len=2; munmap | PASS
            outside.TagDesigns$NeverFrees        | mmap map=shared mte=yes; store data=1; stg tag=7; madvise.pageout; munmap              | FAIL
            outside.TagDesigns$SkipsZero         | mmap map=shared mte=yes; store data=1; stg tag=7; madvise.pageout; munmap              | PASS
            outside.CacheDesigns$NeverCleansTags | mmap mte=yes; stg tag=7                                                                | FAIL
            outside.SizeDesigns$ReservesLate     | mmap mte=yes; stg tag=7                                                                | PASS
            """)
    @Tag("slow")
    void aUsersDesignOnALitmusTest(String name, String calls, Verdict expected) throws Exception {
        Design design = UserDesign.of(examples.loadClass(name));
        Path file = Files.writeString(temp.resolve("test.litmus"), calls.replace("; ", "\n"));
        Litmus test = LitmusFiles.read(file);
        SizedRun run = new CaseRunner(design, Compare.REFINEMENT)
                .example(test, test.cases().get(0));
        List<Op> beforeTheFailure = run.ops().subList(0, run.ops().size() - (expected == Verdict.FAIL ? 1 : 0));

        FrontEnds frontEnds = new FrontEnds(temp);
        Map<String, Verdict> verdicts = frontEnds.verdictsOfSteps(run.bounds(), beforeTheFailure, design);
        LitmusDesigns.DesignUnderTest judged = new LitmusDesigns.DesignUnderTest(name, design, Compare.REFINEMENT);
        verdicts.put(
                "litmus test",
                new LitmusDesigns(List.of(judged), frontEnds.context(Progress.NONE, Stop.NEVER))
                        .run(List.of(test))
                        .verdict());
        verdicts.put(
                "live page", failsIf(LivePage.showsFailure(WholeCalls.openFile(file, design, Compare.REFINEMENT))));
        verdicts.put("LitmusContract", ofJunit(contract(name)::litmusTestsPass));
        assertAll(verdicts, expected);
    }

    private LitmusContract contract(String name) throws ClassNotFoundException {
        Class<? extends DesignHooks> design = examples.loadClass(name).asSubclass(DesignHooks.class);
        return new LitmusContract() {
            @Override
            protected Class<? extends DesignHooks> design() {
                return design;
            }

            @Override
            protected Path litmusTests() {
                return temp;
            }

            @Override
            protected Path reports() {
                return temp;
            }
        };
    }
}
