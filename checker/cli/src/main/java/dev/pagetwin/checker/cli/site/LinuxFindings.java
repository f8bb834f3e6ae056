package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import java.util.List;
import java.util.ServiceLoader;

/** What the site shows about real kernels. {@code pagetwin linux} supplies it as a service, if it is in the build. */
public interface LinuxFindings {
    /**
     * A rule that kernels are checked for.
     *
     * @param bug the name of a seeded kernel bug that breaks it
     * @param modelBug a seeded bug of the model that breaks it; empty if there is none
     * @param model how the model is checked for it, or why it is not
     */
    record Rule(String name, String sentence, String bug, String modelBug, String model) {}

    static List<LinuxFindings> supplied() {
        return ServiceLoader.load(LinuxFindings.class).stream()
                .map(ServiceLoader.Provider::get)
                .toList();
    }

    static List<SeenOnLinux> allRecordings() {
        return supplied().stream()
                .flatMap(findings -> findings.recordings().stream())
                .toList();
    }

    /** For each tested kernel, the arrows of the state diagrams that it was seen to take. */
    List<SeenOnLinux> recordings();

    /** The rules for page tables and TLBs. */
    List<Rule> rules();
}
