package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Failure;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The {@link Evidence} about a kernel or QEMU that needs no test program: from the boot, and from the probes that find
 * out which features the kernel has. The "executor" is our init process in the guest, which makes the calls. "The base"
 * is the kernel without the patch under test.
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
            return result.withSignature("boot: " + crash.title()).withDetail(crash.explanation());
        }
    }

    /**
     * The executor's requests at boot, such as writes to sysfs, that fail only with the patch. The list is never empty.
     */
    record BootRegression(List<ExecutorError> errors) implements GuestEvidence {
        boolean onlyFilesAreMissing() {
            return errors.stream().allMatch(ExecutorError::isMissingFile);
        }

        /** The likely cause of the other errors: the first error that is not just a missing file. */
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

    /** A {@link BootCrash} has prevented the remaining tests. */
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

    /** QEMU or the executor has failed. Ctrl-C in a terminal also ends QEMU. */
    record GuestError(String test, GuestException error, boolean interrupted) implements GuestEvidence {

        @Override
        public String message() {
            return interrupted ? "interrupted" : String.valueOf(error.getMessage());
        }
    }

    /** The result of the probes for swap and MTE. */
    record Prerequisites(Capabilities kernel) implements GuestEvidence {
        private static final List<Feature> SWAP_DEVICES = List.of(Feature.ZRAM, Feature.BRD, Feature.LOOP);

        boolean hasSwapDevice() {
            return SWAP_DEVICES.stream().anyMatch(kernel::has);
        }

        boolean hasMte() {
            return kernel.has(Feature.MTE);
        }

        @Override
        public String test() {
            return "kernel";
        }

        @Override
        public String message() {
            // If a probe did not finish, the kernel may well have the feature. So say that first.
            List<Feature> inQuestion = hasSwapDevice() ? List.of(Feature.MTE) : SWAP_DEVICES;
            for (Feature feature : inQuestion) {
                Capabilities.Reason reason = kernel.missing().get(feature);
                if (reason != null && reason.cause() == Capabilities.Reason.Cause.UNFINISHED) {
                    return "the probe of " + feature.text() + " did not complete: " + reason;
                }
            }
            if (!hasSwapDevice()) {
                return "the kernel cannot swap to zram, brd or loop (see --modules and setup --kconfig); with zram, "
                        + kernel.missing().get(Feature.ZRAM);
            }
            return hasMte() ? "the kernel has swap and MTE" : "the kernel has no MTE (see setup --kconfig)";
        }
    }

    /** The kernel lacks something that a test needs. */
    record UnmetNeeds(String test, List<String> needs) implements GuestEvidence {

        @Override
        public String message() {
            return String.join("; ", needs);
        }
    }

    /** The base has booted, but during the probes it crashed or QEMU failed. */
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
