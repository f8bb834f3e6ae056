package dev.pagetwin.checker.cli.options;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** The headings in the help of a command that has many options. picocli's own groups cannot span mixins. */
public record OptionGroups(List<Group> groups) {
    /** @param options their long names, separated by spaces */
    public record Group(String heading, String options) {}

    /** The options of {@link EngineOptions}. */
    public static final Group CLUSTER = new Group("On a cluster", "--engine --master --shards --conf");

    /** The options of {@link Reports}, and the others that concern the output. */
    public static final Group REPORTS = new Group(
            "Verdict and reports",
            "--baseline --bisect --out --html --verbose --json --ktap --junit-xml --sarif --table");

    /** The groups of the commands that work on the model. */
    static final OptionGroups OF_MODEL = new OptionGroups(List.of(
            new Group("What to test", "--design --classpath --watch --strict --features --preset --bug --spec-only"),
            new Group(
                    "Search",
                    "--for --steps --seed --exhaustive --depth --symmetry --max-states --counterexamples --threads "
                            + "--checkpoint"),
            CLUSTER,
            REPORTS));

    /**
     * Makes a command's help list its options under these headings. This applies only to visible commands that give a
     * verdict, which are recognized by {@code --baseline}. The others keep picocli's plain list.
     */
    public void apply(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        if (spec.findOption("--baseline") != null && !spec.usageMessage().hidden()) {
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
