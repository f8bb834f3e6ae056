package dev.pagetwin.checker.design.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.fixture.Needs;
import dev.pagetwin.checker.model.report.LastStepClasses;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LastStepClassesTest {
    private static final String IMPL = "impl/src/main/java/dev/pagetwin/impl/";

    private static final String BOUNDS = "bounds mms=1 vas=6 pages=6 slots=8 granules=4 tags=16 data=16; ";

    private static final String BULK_MUNMAP =
            BOUNDS + "mmap len=2 mte=yes; fault; fault va=v1; bulk.munmap mm=A va=v0 len=2";

    /** The steps pass, but the classes that they run do not depend on that. */
    private static List<String> lines(Design design, String steps, Path checkout) throws Exception {
        LiveRun taken = CompiledDesigns.take(design, Compare.REFINEMENT, steps);
        int last = taken.ops().size();
        Divergence failure = new Divergence(FailureClass.INVARIANT, last, List.of(), List.of("NoLostTags"));
        Counterexample cex = Counterexample.ofFailingRun(
                "test",
                "test",
                "test",
                taken.machine().bounds(),
                Compare.REFINEMENT,
                new Run(taken.ops(), taken.results(), failure),
                new Minimal(last, null, Minimal.Claim.UNFINISHED),
                "a test");
        return LastStepClasses.lines(cex, design, checkout);
    }

    @Test
    void aBulkCallNamesOnlyTheFastLoopThatItRuns(@TempDir Path noCheckout) throws Exception {
        List<String> lines = lines(Designs.reference(), BULK_MUNMAP, noCheckout);
        assertThat(lines.getFirst()).isEqualTo("step 4 ran " + IMPL + "bulk/Bulk.java");
        assertThat(String.join(" ", lines))
                .contains("ZapRuns")
                .doesNotContain("ForkRuns", "Fault", "RepCheck", "KernelView", "edited");
    }

    @Test
    void theTagStoreOfTheDesignIsNamed(@TempDir Path noCheckout) throws Exception {
        String swapOut = BOUNDS + "mmap mte=yes; fault; stg tag=7; bulk.swap-out mm=A va=v0 len=1 slot=s0";
        assertThat(String.join(" ", lines(StoreDesign.COMPRESSED, swapOut, noCheckout)))
                .contains("CompressedTagStore")
                .doesNotContain("MapTagStore");
    }

    @Test
    void eachDesignOfTheSuiteCanBeTraced(@TempDir Path noCheckout) throws Exception {
        for (Design design : SuiteDesigns.loadAll()) {
            assertThat(lines(design, "mmap", noCheckout))
                    .as(design.name())
                    .contains("step 1 ran " + IMPL + "path/vma/Mmap.java");
        }
    }

    @Test
    @Needs("git")
    void editedClassesComeFirst(@TempDir Path checkout) throws Exception {
        Path bulk = Files.createDirectories(checkout.resolve(IMPL + "bulk"));
        for (String name : List.of("Bulk", "ZapRuns", "ForkRuns")) {
            Files.writeString(bulk.resolve(name + ".java"), "as committed");
        }
        for (String command : List.of("init -q", "add .", "-c user.name=a -c user.email=a@b commit -qm first")) {
            new Subprocess(("git " + command).split(" "))
                    .inDirectory(checkout)
                    .run(checkout.resolve("scratch"), Duration.ofMinutes(1))
                    .outputOrThrow("git: ");
        }
        Files.writeString(bulk.resolve("ZapRuns.java"), "edited");
        Files.writeString(bulk.resolve("ForkRuns.java"), "edited, but not run");

        List<String> lines = lines(Designs.reference(), BULK_MUNMAP, checkout);
        assertThat(lines.getFirst()).isEqualTo("step 4 ran " + IMPL + "bulk/ZapRuns.java (edited)");
        assertThat(lines.get(1)).startsWith("it also ran Bulk, ");
        assertThat(String.join(" ", lines)).doesNotContain("ForkRuns");

        Files.writeString(bulk.resolve("ZapRuns.java"), "as committed");
        assertThat(String.join(" ", lines(Designs.reference(), BULK_MUNMAP, checkout)))
                .as("an earlier step may have run it")
                .containsSubsequence("edited, but not run by step 4:", IMPL + "bulk/ForkRuns.java", "step 4 ran ");
    }
}
