package dev.pagetwin.checker.design.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Examples of the manual with one wrong line each, and steps that show it. */
enum WrongDesign {
    SWAP(
            "BySlot",
            "env().writeTags(pfn, saved.get(slot));",
            "env().writeTags(pfn, new byte[saved.get(slot).length]);",
            "bounds granules=2; " + CompiledDesigns.SWAP_OUT + "; readahead; swapoff; unuse"),
    CONTPTE(
            "FoldOnMap",
            "env.flush(mm, first, env.contPtes());",
            "env.flush(mm, first, 1);",
            "bounds order=4 cont=16; mmap len=16; large.fault order=4; age.reference"),
    TAG_STORAGE(
            "CountedBlocks",
            "if (--users[block] == 0) env.releaseBlock(block);",
            "if (--users[block] <= 1) env.releaseBlock(block);",
            "preset tiny-storage-large; mmap len=2 mte=yes; large.fault order=1; munmap len=2; batch.zap"),
    LONG_RUN("BySlot", "saved.remove(slot);", "if (slot < 1000) saved.remove(slot);", swapsOutAndUnmaps(14));

    /** The wrong line, without its indentation. */
    final String wrongLine;

    private final String example;
    private final String rightLine;
    private final String steps;

    WrongDesign(String example, String rightLine, String wrongLine, String steps) {
        this.example = example;
        this.rightLine = rightLine;
        this.wrongLine = wrongLine;
        this.steps = steps;
    }

    /** Pages with the 256 granules of arm64. Only the last goes to a high slot. */
    private static String swapsOutAndUnmaps(int pages) {
        StringBuilder steps = new StringBuilder(
                "bounds vas=16 pages=2 slots=1024 granules=256; profile device=sync slotcache=off; mmap mte=yes len="
                        + pages);
        for (int page = 0; page < pages; page++) {
            int slot = page == pages - 1 ? 1001 : page;
            steps.append("; fault page=p0 va=v" + page + "; stg granule=200 tag=7 va=v" + page
                    + "; reclaim.add-to-swap page=p0 slot=s" + slot + "; reclaim.unmap va=v" + page
                    + "; reclaim.writeback; reclaim.drop");
        }
        return steps + "; munmap len=" + pages + "; zap".repeat(pages);
    }

    /** Compiles the design as Maven would, with its source in {@code src/main/java}. */
    Design compile(Path project) throws Exception {
        String source = CompiledDesigns.example(example);
        assertThat(source).contains(rightLine);
        Path classes = Files.createDirectories(project.resolve("target/classes"));
        CompiledDesigns.compile(classes, Map.of(example, source.replace(rightLine, wrongLine)));
        Files.createDirectories(source(project).getParent());
        Files.move(classes.resolve(example + ".java"), source(project));
        return UserDesign.load("example." + example, List.of(classes));
    }

    Path source(Path project) {
        return project.resolve("src/main/java/example/" + example + ".java");
    }

    /** The report of the failure. */
    String page(Design design) throws Exception {
        Counterexample found = CompiledDesigns.run(design, Compare.REFINEMENT, steps);
        Counterexample cex = found.withImpact(Counterexample.Impact.atFailingStep(found, design));
        return CexPage.ofFailure(
                        cex, RecordedRun.of(cex, design), design, ReplayCommands.forCexFile(cex, design, "test.cex"))
                .html();
    }
}
