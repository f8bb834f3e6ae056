package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.CompareOptions;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.litmus.check.LitmusDesigns;
import dev.pagetwin.checker.model.twin.Design;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Mixin;

/** The designs of {@code linux run}, each of which gets a column in a test's table of outcomes. */
final class ColumnOptions {
    @Mixin
    private DesignOptions designs = new DesignOptions();

    @Mixin
    private CompareOptions comparison = new CompareOptions();

    boolean areNamed(SourceOptions sources) {
        return !designs.names().isEmpty() || sources.isSourceGiven();
    }

    /** @throws BadInput if the options conflict, or a design is given twice, cannot be loaded or does not compile */
    List<LitmusDesigns.DesignUnderTest> load(SourceOptions sources) {
        List<String> names = designs.names();
        Design compiled = sources.compileIfGiven(designs);
        if (names.isEmpty()) {
            Design design = compiled == null ? designs.loadOrReference() : compiled;
            return List.of(new LitmusDesigns.DesignUnderTest(design.name(), design, comparison.of(design)));
        }
        List<LitmusDesigns.DesignUnderTest> columns = new ArrayList<>();
        for (String name : names) {
            if (Collections.frequency(names, name) > 1) {
                throw new BadInput("--design: " + name + " is given twice");
            }
            Design design = designs.load(name);
            columns.add(new LitmusDesigns.DesignUnderTest(name, design, comparison.of(design)));
        }
        return columns;
    }
}
