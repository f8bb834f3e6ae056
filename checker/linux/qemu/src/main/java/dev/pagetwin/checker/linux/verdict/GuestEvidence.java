package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Failure;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The {@link Evidence} about the guest itself: whether the kernel boots, which features it has, and whether QEMU works.
 */
public sealed interface GuestEvidence extends Evidence {
    /** The kernel has crashed with no program running. */
    record BootCrash(Failure crash) implements GuestEvidence {

        @Override
        public String test() {
            return "boot";
        }

        @Override
        public String message() {
            return crash.text();
        }

        @Override
        public TestResult addDetails(TestResult result) {
            return result.withSignature("boot: " + crash.title()).withDetail(crash.rationaleAndDetail());
        }
    }

    /**
     * Some of the executor's requests at boot, such as writes to sysfs, fail only with the patch. {@code errors} is
     * never empty.
     */
    record BootRegression(List<ExecutorError> errors) implements GuestEvidence {
        boolean onlyFilesAreMissing() {
            return errors.stream().allMatch(ExecutorError::isMissingFile);
        }

        private ExecutorError likelyCause() {
            return errors.stream()
                    .filter(error -> !error.isMissingFile())
                    .findFirst()
                    .orElse(errors.get(0));
        }

        @Override
        public String test() {
            return "executor";
        }

        @Override
        public String message() {
            return likelyCause() + ", which succeeds on the base";
        }

        @Override
        public TestResult addDetails(TestResult result) {
            String others = errors.stream()
                    .filter(error -> !error.equals(likelyCause()))
                    .map(error -> "also " + error)
                    .collect(Collectors.joining("\n"));
            return result.withSignature(likelyCause().toString()).withDetail(others);
        }
    }

    record TestsPrevented(BootCrash cause) implements GuestEvidence {

        @Override
        public String test() {
            return "run";
        }

        @Override
        public String message() {
            return "the kernel crashed with no program running";
        }
    }

    /** QEMU or the executor has failed. Ctrl-C also kills QEMU, which then seems to fail, hence {@code interrupted}. */
    record GuestError(String test, GuestException error, boolean interrupted) implements GuestEvidence {

        @Override
        public String message() {
            return interrupted ? "interrupted" : String.valueOf(error.getMessage());
        }
    }

    /** Whether the kernel has swap and MTE, which most tests need. */
    record Prerequisites(Capabilities capabilities) implements GuestEvidence {
        private static final List<Feature> SWAP_DEVICES = List.of(Feature.ZRAM, Feature.BRD, Feature.LOOP);

        boolean hasSwapDevice() {
            return SWAP_DEVICES.stream().anyMatch(capabilities::has);
        }

        boolean hasMte() {
            return capabilities.has(Feature.MTE);
        }

        @Override
        public String test() {
            return "kernel";
        }

        @Override
        public String message() {
            if (!hasSwapDevice()) {
                String noSwap = "the kernel cannot swap to zram, brd or loop (see --modules and setup --kconfig);"
                        + " with zram, " + capabilities.missing().get(Feature.ZRAM);
                return describeUnfinishedProbe(SWAP_DEVICES).orElse(noSwap);
            }
            return describeUnfinishedProbe(List.of(Feature.MTE))
                    .orElse(hasMte() ? "the kernel has swap and MTE" : "the kernel has no MTE (see setup --kconfig)");
        }

        /** A feature counts as missing if its probe did not finish, but the kernel may well have it. */
        private Optional<String> describeUnfinishedProbe(List<Feature> features) {
            for (Feature feature : features) {
                Capabilities.Reason reason = capabilities.missing().get(feature);
                if (reason != null && reason.cause() == Capabilities.Reason.Cause.UNFINISHED) {
                    return Optional.of("the probe of " + feature.name() + " did not complete: " + reason);
                }
            }
            return Optional.empty();
        }
    }

    record UnmetNeeds(String test, List<String> needs) implements GuestEvidence {

        @Override
        public String message() {
            return String.join("; ", needs);
        }
    }

    /** The base has booted, but it crashed or QEMU failed while its features were probed. */
    record UnprobedBase(RuntimeException error) implements GuestEvidence {

        @Override
        public String test() {
            return "base";
        }

        @Override
        public String message() {
            return "cannot be probed: " + error.getMessage();
        }
    }
}
