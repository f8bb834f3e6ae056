package dev.pagetwin.checker.cli.options;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Sorts the options in a command's {@code --help} under headings, such as "Search". picocli's own groups cannot do
 * this, since the options under one heading come from several mixins.
 */
public record OptionGroups(List<Group> groups) {
    /** {@code options} has long names, separated by spaces. Those that a command lacks are skipped. */
    public record Group(String heading, String options) {}

    public static final Group CLUSTER = new Group("On a cluster", "--engine --master --shards --conf");

    public static final Group REPORTS = new Group(
            "Verdict and reports",
            "--baseline --record-baseline --bisect --out --html --verbose --json --ktap --junit-xml --sarif --table");

    /** For the commands that test the model, as opposed to {@code pagetwin linux}. */
    static final OptionGroups OF_MODEL = new OptionGroups(List.of(
            new Group(
                    "What to test",
                    "--design --classpath --watch --strict --features --preset --bug --spec-only --cc --without"),
            new Group(
                    "Search",
                    "--for --steps --seed --exhaustive --depth --symmetry --max-states --counterexamples --threads "
                            + "--checkpoint"),
            CLUSTER,
            REPORTS));

    public void apply(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        // Only the commands that run tests have --baseline.
        boolean runsTests = spec.findOption("--baseline") != null;
        if (runsTests && !spec.usageMessage().hidden()) {
            command.getHelpSectionMap().remove(UsageMessageSpec.SECTION_KEY_OPTION_LIST_HEADING);
            command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, this::render);
        }
    }

    private String render(Help help) {
        List<OptionSpec> ungrouped = new ArrayList<>(help.commandSpec().options());
        StringBuilder text = new StringBuilder();
        for (Group group : groups) {
            List<OptionSpec> options = new ArrayList<>();
            for (String name : group.options().split(" ")) {
                ungrouped.stream()
                        .filter(option -> option.longestName().equals(name))
                        .forEach(options::add);
            }
            ungrouped.removeAll(options);
            text.append(section(help, group.heading(), options));
        }
        return text + section(help, "General", ungrouped);
    }

    private static String section(Help help, String heading, List<OptionSpec> options) {
        Help.Layout layout = help.createDefaultLayout();
        layout.addOptions(options, help.parameterLabelRenderer());
        return options.isEmpty() ? "" : help.createHeading("%n" + heading + ":%n") + layout;
    }
}
