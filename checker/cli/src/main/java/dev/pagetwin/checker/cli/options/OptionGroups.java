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
    /**
     * A heading and its options. An option that a command lacks is skipped in that command's help.
     *
     * @param options the long names of the options, separated by spaces
     */
    public record Group(String heading, String options) {}

    /** The options of {@link EngineOptions} and {@link ShardOptions}. */
    public static final Group CLUSTER = new Group("On a cluster", "--engine --master --shards --conf");

    /** The options of {@link Reports}, and the others that concern the output. */
    public static final Group REPORTS = new Group(
            "Verdict and reports",
            "--baseline --record-baseline --bisect --out --html --verbose --json --ktap --junit-xml --sarif --table");

    /** The groups for the commands that test the Java model, as opposed to those of {@code pagetwin linux}. */
    static final OptionGroups OF_MODEL = new OptionGroups(List.of(
            new Group("What to test", "--design --classpath --watch --strict --features --preset --bug --spec-only"),
            new Group(
                    "Search",
                    "--for --steps --seed --exhaustive --depth --symmetry --max-states --counterexamples --threads "
                            + "--checkpoint"),
            CLUSTER,
            REPORTS));

    /**
     * Makes a command's help list its options under these headings, if it is a visible command that runs tests. Other
     * commands keep picocli's plain list.
     */
    public void apply(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        // Only the commands that run tests have --baseline.
        boolean runsTests = spec.findOption("--baseline") != null;
        if (runsTests && !spec.usageMessage().hidden()) {
            command.getHelpSectionMap().remove(UsageMessageSpec.SECTION_KEY_OPTION_LIST_HEADING);
            command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, this::render);
        }
    }

    /** Formats the list of options. The options that are in no group come last, under "General". */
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
