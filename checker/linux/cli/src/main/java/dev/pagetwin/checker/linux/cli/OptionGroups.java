package dev.pagetwin.checker.linux.cli;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** The headings in the help of a command that takes any target. picocli's own groups cannot span mixins. */
final class OptionGroups {
    private record Group(String heading, String options) {}

    private static final List<Group> GROUPS = List.of(
            new Group("Most used", "--linux --patch --design --classpath --for --html"),
            new Group(
                    "For --linux",
                    "--config --llvm --debug --lockdep --no-lockdep --no-functional-change --fail-under --lcov"),
            new Group("For a kernel image", "--kernel --modules"),
            new Group(
                    "For --linux or --kernel",
                    "--fail-fast --run --state --strategy --append --set --gdb --before --debug-info "
                            + "--cache --mirror --allow-expired --no-sandbox"),
            new Group(
                    "For a design or a C file",
                    "--source --strict --features --preset --bug --spec-only --symmetry --max-states"),
            new Group(
                    "Search", "--steps --exhaustive --depth --seed --counterexamples --threads --checkpoint --resume"),
            new Group("Review", "--posted --policies --pages --ratio --block --ticks"),
            new Group("On a cluster", "--engine --master --shards --conf"),
            new Group(
                    "Verdict and reports",
                    "--baseline --bisect --out --verbose --json --ktap --junit-xml --sarif --table"));

    private OptionGroups() {}

    static void apply(CommandLine command) {
        hideRejected(command.getCommandSpec());
        if (command.getCommandSpec().mixins().values().stream()
                .anyMatch(mixin -> mixin.userObject() instanceof TargetOptions)) {
            command.getHelpSectionMap().remove(UsageMessageSpec.SECTION_KEY_OPTION_LIST_HEADING);
            command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, OptionGroups::render);
        }
    }

    /** A mixin also brings options that its command only rejects. */
    private static void hideRejected(CommandSpec command) {
        String rejected = switch (command.name()) {
            case "review" -> "--fail-fast|--strategy|--design|--classpath|--source|--strict";
            case "run", "explore", "replay", "shrink", "list" -> "--fail-fast|--strategy";
            default -> "";
        };
        for (OptionSpec option : List.copyOf(command.options())) {
            if (option.longestName().matches(rejected)) {
                command.remove(option).addOption(option.toBuilder().hidden(true).build());
            }
        }
    }

    private static String render(Help help) {
        List<OptionSpec> rest = new ArrayList<>(help.commandSpec().options());
        rest.removeIf(OptionSpec::hidden);
        StringBuilder text = new StringBuilder();
        for (Group group : GROUPS) {
            List<OptionSpec> options = new ArrayList<>();
            for (String name : group.options().split(" ")) {
                rest.stream()
                        .filter(option -> option.longestName().equals(name))
                        .forEach(options::add);
            }
            rest.removeAll(options);
            text.append(section(help, group.heading(), options));
        }
        return text + section(help, "General", rest);
    }

    private static String section(Help help, String heading, List<OptionSpec> options) {
        Help.Layout layout = help.createDefaultLayout();
        layout.addOptions(options, help.parameterLabelRenderer());
        return options.isEmpty() ? "" : help.createHeading("%n" + heading + ":%n") + layout;
    }
}
