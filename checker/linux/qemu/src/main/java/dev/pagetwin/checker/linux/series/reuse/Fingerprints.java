package dev.pagetwin.checker.linux.series.reuse;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the declarations in which changed headers could cause a new error or warning, as even an unused inline function
 * can. A <em>fingerprint</em> hashes a declaration's text and how each name in it was declared. One that the base has
 * too is known to compile. The common headers are analysed once, as each file's <em>prefix</em>.
 */
public final class Fingerprints {
    /** An odd number with well-mixed bits: 2^64 divided by the golden ratio. */
    private static final long HASH_MULTIPLIER = 0x9e3779b97f4a7c15L;

    private static final long UNDECLARED = 0;

    private final @Nullable Fingerprints prefix;

    /** A hash of how each name was declared after the prefix. A key such as "tag page" records {@code struct page}. */
    private final Map<String, Long> scope = new HashMap<>();

    private final Set<Long> hashes = new HashSet<>();

    private Fingerprints(@Nullable Fingerprints prefix) {
        this.prefix = prefix;
    }

    public static Fingerprints of(@Nullable Fingerprints prefix, Preprocessed code) {
        Fingerprints fingerprints = new Fingerprints(prefix);
        code.declarations().forEach(fingerprints::declare);
        return fingerprints;
    }

    public Set<Long> newSince(Fingerprints base) {
        Set<Long> added = new HashSet<>(hashes);
        added.removeAll(base.hashes);
        return added;
    }

    /** If so, any code has the same fingerprints after either prefix. */
    public boolean declaresSameAs(Fingerprints other) {
        return scope.equals(other.scope);
    }

    private void declare(Declaration declaration) {
        // The declared name is known only for a removable declaration, such as a prototype.
        boolean hasKnownName = !declaration.isAlwaysLive();
        long fingerprint = declaration.text().hashCode();
        for (String name : declaration.mentionedNames()) {
            long howDeclared = hashOfDeclaration(name);
            fingerprint += howDeclared * name.hashCode();
            // Any other declaration, such as a typedef, is assumed to declare each name that it is the first to
            // mention.
            if (howDeclared == UNDECLARED && !hasKnownName) {
                addToScope(name, "mentioned");
            }
        }
        hashes.add(fingerprint);
        // Declaring a tag again has no effect, so only its first declaration changes the name's hash.
        for (String tag : declaration.declaredTags()) {
            if (hashOfDeclaration("tag " + tag) == UNDECLARED) {
                addToScope("tag " + tag, "declared");
                addToScope(tag, "declared");
            }
        }
        declaration.definedTags().forEach(tag -> addToScope(tag, "complete"));
        // Users of a function depend on its signature, and not on its body.
        if (hasKnownName) {
            String textBeforeBody = declaration.text().substring(0, declaration.headLength());
            addToScope(declaration.nameIfRemovable(), textBeforeBody);
        }
    }

    private void addToScope(String name, String description) {
        scope.put(name, (hashOfDeclaration(name) + description.hashCode()) * HASH_MULTIPLIER);
    }

    private long hashOfDeclaration(String name) {
        Long declared = scope.get(name);
        if (declared != null) {
            return declared;
        }
        return prefix == null ? UNDECLARED : prefix.hashOfDeclaration(name);
    }
}
