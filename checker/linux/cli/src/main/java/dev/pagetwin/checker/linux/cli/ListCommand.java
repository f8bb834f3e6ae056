package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.Catalog;
import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.ProgressReporter;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import java.util.Iterator;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@CommandLine.Command(
        name = "list",
        header = "List calls, start states, promises, kernels and more.",
        description = {
            "calls       system calls and accesses of programs for real kernels",
            "states      values of start states; with --kernel, how often each arises",
            "invariants  properties, and how far a kernel is checked for each",
            "promises    of the MTE ABI and of page tables, with rules and seeded bugs",
            "kernels     kernels downloaded by pagetwin linux setup",
            "builds      kernels built from --tree, and their workspaces"
        },
        footer = {"", "Examples:", "  pagetwin linux list calls madvise", "  pagetwin linux list kernels"})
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
            description = "For calls: only those with this in their name.")
    private String word = "";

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
        if (!list.equals("calls") && !word.isEmpty()) {
            throw new BadInput(word + ": has no effect with list " + list);
        }
        boolean bootsKernel = list.equals("states") && kernel.isKernelGiven();
        if (!bootsKernel) {
            rejectOptions("without list states --kernel", "--kernel", "--modules", "--append", "--set");
            rejectOptions("without list states --kernel", "--mirror", "--allow-expired", "--no-sandbox");
        }
        boolean usesCache = list.equals("kernels") || list.equals("builds") || kernel.isKernelGiven();
        if (!usesCache) {
            rejectOptions("with list " + list, "--cache");
        }
        Catalog catalog = switch (list) {
            case "calls" -> CallList.calls(word);
            case "states" -> kernel.isKernelGiven() ? observedStates() : StateList.describeValues();
            case "invariants" -> LinuxLists.invariants();
            case "promises" -> LinuxLists.promises();
            case "kernels" -> LinuxLists.kernels(cache.cache());
            case "builds" -> LinuxLists.builds(cache.cache());
            default ->
                throw new BadInput("list: found '" + list + "', expected one of " + String.join(", ", new Lists()));
        };
        catalog.print(this, json);
        return ExitCode.PASS;
    }

    private Catalog observedStates() {
        try (ProgressReporter progress = progressReporter("list");
                Runner runner =
                        new Runner(kernel.prepare(cache.cache(), this, progress).vm())) {
            return StateList.countValuesOnKernel(runner, progress);
        } catch (Runner.Crash _) {
            throw new Unsupported("INCONCLUSIVE: the kernel crashed with no program running");
        } catch (GuestException e) {
            throw new Unsupported("INCONCLUSIVE: " + e.getMessage());
        }
    }

    static final class Lists implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return List.of("calls", "states", "invariants", "promises", "kernels", "builds")
                    .iterator();
        }
    }
}
