package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Names;
import dev.pagetwin.checker.cli.options.ProgressReporter;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.cli.KernelCacheOptions;
import dev.pagetwin.checker.linux.cli.KernelOptions;
import dev.pagetwin.checker.linux.cli.StateList;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.spec.preset.Presets;
import java.util.Iterator;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code pagetwin list}. */
@CommandLine.Command(
        name = "list",
        header = "List designs, presets, seeded bugs, calls, kernels and more.",
        description = {
            "designs     built-in implementations of the architecture's tag hooks",
            "features    what --features combines, such as swapoff and mremap",
            "presets     model sizes, each with a set of enabled operations",
            "bugs        seeded bugs, which pagetwin must detect",
            "ops         operations of the specification",
            "calls       system calls and accesses of programs for real kernels",
            "states      values of start states; with --kernel, how often each arises",
            "invariants  properties checked after or during every step",
            "promises    of the MTE ABI and of page tables, with rules and seeded bugs",
            "kernels     kernels downloaded by pagetwin setup",
            "builds      kernels built by check --linux, and their workspaces"
        },
        footer = {"", "Examples:", "  pagetwin list bugs", "  pagetwin list ops --preset swap+fork"})
final class ListCommand extends Command {
    @Parameters(
            index = "0",
            paramLabel = "LIST",
            completionCandidates = Lists.class,
            description = "One of the lists above.")
    private String list = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "WORD",
            description =
                    "For calls and ops: only those with this in their name. For features and presets: one to show in full.")
    private String word = "";

    @Option(
            names = "--preset",
            paramLabel = "NAME",
            completionCandidates = Names.OfPresets.class,
            description = "For ops: show the argument values of this preset. Default: small-mix.")
    private String preset = "small-mix";

    @Mixin
    private KernelCacheOptions cache = new KernelCacheOptions();

    @Mixin
    private KernelOptions kernel = new KernelOptions();

    @Option(names = "--json", description = "Print results as JSON.")
    private boolean json;

    /**
     * @throws BadInput if the list is unknown, or an option or word does not apply to it
     * @throws Unsupported if the guest fails while its start states are counted
     */
    @Override
    public Integer call() {
        if (!List.of("calls", "ops", "features", "presets").contains(list) && !word.isEmpty()) {
            throw new BadInput(word + ": has no effect with list " + list);
        }
        if (!list.equals("ops")) {
            reject("with list " + list, "--preset");
        }
        reject("with list " + list, "--fail-fast", "--strategy");
        if (!list.equals("states") || !kernel.given()) {
            reject("without list states --kernel", "--kernel", "--modules", "--append", "--set");
            reject("without list states --kernel", "--mirror", "--allow-expired", "--no-sandbox");
        }
        if (!list.equals("kernels") && !kernel.given() && !list.equals("builds")) {
            reject("with list " + list, "--cache");
        }
        Catalog catalog = switch (list) {
            case "designs" -> Catalog.designs();
            case "features" -> PresetLists.features(word);
            case "presets" ->
                word.isEmpty()
                        ? PresetLists.families()
                        : Catalog.presets(
                                Presets.members(word).isEmpty()
                                        ? PresetSelection.of("list presets", List.of(word))
                                        : Presets.members(word));
            case "bugs" -> Catalog.bugs();
            case "ops" -> Catalog.ops(PresetSelection.one("--preset", preset).bounds(), word);
            case "calls" -> Catalog.calls(word);
            case "states" -> kernel.given() ? observedStates() : StateList.constraints();
            case "invariants" -> Catalog.invariants();
            case "promises" -> Catalog.promises();
            case "kernels" -> Catalog.kernels(cache.cache());
            case "builds" -> Catalog.builds(cache.cache());
            default ->
                throw new BadInput("list: found '" + list + "', expected one of " + String.join(", ", new Lists()));
        };
        if (json) {
            printJson(catalog.json());
        } else {
            print(catalog.lines());
        }
        return ExitCode.PASS;
    }

    private Catalog observedStates() {
        try (ProgressReporter progress = progressReporter("list");
                Runner runner =
                        new Runner(kernel.prepare(cache.cache(), this, progress).vm())) {
            return StateList.observed(runner, progress);
        } catch (Runner.Crash e) {
            throw new Unsupported("INCONCLUSIVE: the kernel crashed with no program running");
        } catch (GuestException e) {
            throw new Unsupported("INCONCLUSIVE: " + e.getMessage());
        }
    }

    static final class Lists implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return List.of("designs features presets bugs ops calls states invariants promises kernels builds"
                            .split(" "))
                    .iterator();
        }
    }
}
