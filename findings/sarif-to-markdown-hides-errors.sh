#!/bin/bash
# A checker reports an error in SARIF, and a pull request is to show it: sarif-to-markdown makes the comment.
# Expected: the comment shows the error.
# Actual: it says "Nothing here", and hasMessages is false. The tool ignores a result's level and the standard's default
# of "warning". It requires the optional defaultConfiguration.level, so set that in every rule.
# @security-alert/sarif-to-markdown 1.11.1. Needs Node.js.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
npm install --silent --no-audit --no-fund --prefix . @security-alert/sarif-to-markdown@1.11.1

cat > comment.cjs <<'END'
const { sarifToMarkdown } = require('@security-alert/sarif-to-markdown');

function report(name, rule) {
    const log = { version: '2.1.0', runs: [{
        tool: { driver: { name: 'checker', rules: [{ id: 'tags', ...rule }] } },
        results: [{ ruleId: 'tags', level: 'error', message: { text: 'swap loses a tag' }, locations: [{
            physicalLocation: { artifactLocation: { uri: 'swap.c' }, region: { startLine: 5 } } }] }],
    }] };
    const [{ body, hasMessages }] = sarifToMarkdown({ owner: 'o', repo: 'r', branch: 'b', sourceRoot: '' })(log);
    console.log(`${name}: ${hasMessages}, ${body.match(/## Results\s+(.*)/)[1]}`);
}
report('plain rule', {});
report('rule with a level', { defaultConfiguration: { level: 'error' } });
END
node comment.cjs | tee out.txt
# plain rule: false, Nothing here.
# rule with a level: true, - **[ERROR]** **[tags]**  `swap loses a tag`
grep -qx 'plain rule: false, Nothing here.' out.txt
grep -q '^rule with a level: true, .*swap loses a tag' out.txt
