package dev.pagetwin.checker.linux.cli.source;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.csource.SourceDesign;

/**
 * The text that goes before the <em>signature</em> of each failure of patched C files. A signature is the line by which
 * the user's {@code --baseline} file lists a failure as accepted. Thanks to the prefix, a line that was recorded for
 * the unpatched files cannot accept a failure that the patch has caused.
 */
public record SignaturePrefix(String text) {
    /** The prefix for the files of {@code --source}. It is empty if they have no unpatched version to compare with. */
    static SignaturePrefix of(SourceDesign design) {
        boolean hasUnpatchedVersion = design.inheritedFailures() != null;
        return new SignaturePrefix(hasUnpatchedVersion ? "only with the patch: " : "");
    }

    boolean marksPatchedFiles() {
        return !text.isEmpty();
    }

    String addTo(String signature) {
        return marksPatchedFiles() ? text + signature.strip() : signature;
    }

    TestResult addToSignatureOf(TestResult failure) {
        return failure.withSignature(addTo(failure.signature()));
    }
}
