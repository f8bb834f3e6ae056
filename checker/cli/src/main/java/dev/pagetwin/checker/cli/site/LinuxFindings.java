package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import java.util.List;

/** What the browsable specification shows of real kernels. The second program supplies it as a service. */
public interface LinuxFindings {
    /**
     * A rule that kernels are checked for.
     *
     * @param bug the name of a seeded kernel bug that breaks it
     * @param modelBug a seeded bug of the model that breaks it; empty if the model cannot have one
     * @param model how the model is checked for it, or why it is not
     */
    record Rule(String name, String sentence, String bug, String modelBug, String model) {}

    /** The arrows that each of some kernels was seen to take. */
    List<SeenOnLinux> recordings();

    /** The rules for page tables. */
    List<Rule> rules();
}
