package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.site.LinuxFindings;
import dev.pagetwin.checker.linux.oracle.RuleRow;
import dev.pagetwin.checker.linux.oracle.conform.Recordings;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import java.util.List;

/**
 * Gives {@code pagetwin spec}, as a service, the arrows that {@code linux conform} has recorded and the page table
 * rules.
 */
public final class SiteFindings implements LinuxFindings {
    @Override
    public List<SeenOnLinux> recordings() {
        return Recordings.committed();
    }

    @Override
    public List<Rule> rules() {
        return RuleRow.ALL.stream()
                .map(row -> new Rule(row.name(), row.sentence(), row.bug(), row.modelBug(), row.model()))
                .toList();
    }
}
