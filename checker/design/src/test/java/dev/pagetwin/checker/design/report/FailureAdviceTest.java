package dev.pagetwin.checker.design.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.ThrowSite;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.checker.model.report.FailureAdvice;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Discrepancy;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FailureAdviceTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));

    @Test
    void theRuleOfEachOperationHasAFile() {
        for (OpKind kind : Ops.KINDS) {
            assertThat(ROOT.resolve(FailureAdvice.specificationFile(kind.type())))
                    .isRegularFile();
        }
    }

    @Test
    void aFailureOfTheImplementationNamesItsSourceAndThisLauncher() throws Exception {
        Path file = Counterexamples.directory().resolve("fixed/large-swap-in-drops-tags.cex");
        Counterexample cex = Counterexamples.load(file);
        Design design = Designs.named(cex.design());
        assertThat(String.join("\n", FailureAdvice.placesToLookAt(cex, RecordedRun.of(cex, design), design)))
                .startsWith("step 8 ran impl/src/main/java/dev/pagetwin/impl/")
                .contains("LargeSwapIn");
        assertThat(String.join("\n", FailureAdvice.nextStepLines(cex, design, file)))
                .contains(
                        ROOT.resolve("checker/pagetwin")
                                .toAbsolutePath()
                                .normalize()
                                .toString(),
                        "copy it to counterexamples/fixed");
    }

    @Test
    void aPublishedBugIsNoRegressionTest() throws Exception {
        SeededBug bug = SeededBugs.named("adi-zap-leaks-tags");
        Counterexample cex = CompiledDesigns.run(
                bug.design(),
                Compare.STATE,
                "mmap mte=yes; fault; stg tag=7; reclaim.add-to-swap; reclaim.unmap; munmap; zap");
        assertThat(String.join("\n", FailureAdvice.nextStepLines(cex, bug.design(), bug.file())))
                .contains("known bugs", "to replay: ")
                .doesNotContain("to keep it");
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"\"caf\\u00e9\"", "\"two  spaces\\tand a tab \"", "\"long \".repeat(60)"})
    void theLineThatThrewIsFoundIfAFileCannotRecordTheMessage(String message, @TempDir Path temp) throws Exception {
        String design = """
                package example;
                public class Throws extends dev.pagetwin.impl.arch.mte.MteSwapTags {
                    @Override public void zapPte(int mm, int va, long oldPte) { throw new IllegalStateException(%s); }
                }
                """.formatted(message);
        CompiledDesigns.compile(temp, Map.of("Throws", design));
        Design throwing = UserDesign.load("example.Throws", List.of(temp));
        Counterexample cex = CompiledDesigns.run(throwing, Compare.REFINEMENT, "mmap; fault; munmap; zap");
        assertThat(FailureAdvice.placesToLookAt(cex, RecordedRun.of(cex, throwing), throwing))
                .containsExactly("thrown at Throws.java:3, in zapPte");
    }

    @Test
    @Tag("slow")
    void aUsersDesignIsSentToTheLineThatThrewOnlyIfThatIsItsOwn(@TempDir Path temp) throws Exception {
        String design = """
                package example;
                public class Throws extends dev.pagetwin.impl.arch.mte.MteSwapTags {
                    @Override public void zapPte(int mm, int va, long oldPte) { int[] empty = {}; empty[mm]++; }
                }
                """;
        CompiledDesigns.compile(temp, Map.of("Throws", design));
        Design throwing = UserDesign.load("example.Throws", List.of(temp));
        Counterexample cex = CompiledDesigns.run(throwing, Compare.REFINEMENT, "mmap; fault; munmap; zap");
        RecordedRun recording = RecordedRun.of(cex, throwing);
        assertThat(FailureAdvice.placesToLookAt(cex, recording, throwing))
                .containsExactly("thrown at Throws.java:3, in zapPte");

        // Another run throws the same exception in core mm, on a value that a hook returned.
        Throwable inCoreMm = new ArrayIndexOutOfBoundsException();
        inCoreMm.setStackTrace(
                new StackTraceElement[] {new StackTraceElement("dev.pagetwin.impl.path.vma.Zap", "zap", "Zap.java", 1)
                });
        ThrowSite siteInCoreMm = ThrowSites.find(CaughtExceptions.findRealFailure(inCoreMm));
        Divergence first = cex.divergence();
        Difference inDesign = first.differences().get(0);
        Discrepancy thrown = ((Discrepancy.Thrown) inDesign.discrepancy()).at(siteInCoreMm);
        Difference exception = new Difference(inDesign.place(), inDesign.spec(), inDesign.impl(), thrown);
        Counterexample other =
                cex.withThrowSiteOf(new Divergence(first.failure(), first.step(), List.of(exception), first.broken()));
        assertThat(String.join("\n", FailureAdvice.placesToLookAt(other, recording, throwing)))
                .contains("also check what its hooks return")
                .doesNotContain("Zap.java");
        assertThat(FailureAdvice.placesToLookAt(cex, recording, throwing))
                .as("the first run keeps its own line")
                .containsExactly("thrown at Throws.java:3, in zapPte");
    }

    @Test
    @Tag("slow")
    void theFileOfAUsersDesignNeverReplaysOnOursOfTheSameName(@TempDir Path temp) throws Exception {
        CompiledDesigns.compile(
                temp, Map.of("BufferHooks", CompiledDesigns.example("BySlot").replace("BySlot", "BufferHooks")));
        assertThat(DesignField.resolve(DesignField.of(UserDesign.load("example.BufferHooks", List.of(temp)))))
                .isNull();
        Design ours = SuiteDesigns.load(MteSpilled.class, "(3)");
        assertThat(DesignField.resolve(DesignField.of(ours)).name()).isEqualTo("MteSpilled(3)");
    }

    @Test
    @Tag("slow")
    void theFileOfEachSampleDesignReplaysWithoutOptions() {
        for (Design sample : SuiteDesigns.loadAll()) {
            assertThat(DesignField.resolve(DesignField.of(sample)))
                    .as(sample.name())
                    .isNotNull()
                    .extracting(Design::name)
                    .isEqualTo(sample.name());
        }
    }
}
