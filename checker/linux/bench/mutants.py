"""Lists the possible mutants of C functions, as `splice` edits. It relies on the kernel's coding style.

A mutant does one of these:
- It deletes a statement, other than a declaration or the function's last `return`.
- It makes the body of an `if` always run.
- It deletes an operand of && or ||.

The sample in cases.toml can be drawn again only while the mutants and their order stay the same.
"""
import re

import csource
from cases import BadInput

SPACE = re.compile(r'\s*')
BRACKET = re.compile(r'[][(){}]')
LABEL = re.compile(r'(case [^:]+|\w+):')
DO = re.compile(r'do\b')
ELSE = re.compile(r'\s*else\b')
CONTROL = re.compile(r'(if|while|for|switch|scoped_guard|\w*for_?each\w*|for_next\w*)\s*\(')
DECLARATION = re.compile(r'(?!return\b|goto\b)\w+[\s*]+\w|(DEFINE_\w+|XA_STATE)\(')
LAST_RETURN = re.compile(r'return\b[^;]*;\s*}\Z')
# These bind less tightly than ||, and so end a chain of operands.
LOWER_PRECEDENCE = r'\breturn\b|[,;?:]|(?<![=!<>])=(?!=)'


class FunctionParser:
    """Collects the start, end and replacement of each mutation of one function, given as by csource.code_only."""

    def __init__(self, code):
        self.code, self.mutations = code, []

    def skip_space(self, at):
        return SPACE.match(self.code, at).end()

    def after_brackets(self, opening):
        depth = 0
        for bracket in BRACKET.finditer(self.code, opening):
            depth += 1 if bracket[0] in '([{' else -1
            if not depth:
                return bracket.end()
        raise BadInput('found an open bracket, expected it to be closed')

    def split(self, start, end, separator):
        """The trimmed spans between the separators that are outside brackets."""
        at, spans = start, []
        pattern = re.compile(r'(?P<bracket>[(\[{])|' + separator)
        while match := pattern.search(self.code, at, end):
            if match['bracket']:
                at = self.after_brackets(match.start())
            else:
                spans.append((start, match.start()))
                start = at = match.end()
        spans.append((start, end))
        return [(self.skip_space(left), left + len(self.code[left:right].rstrip())) for left, right in spans]

    def operands(self, start, end, operator):
        """Returns their spans. The first is deleted with the operator after it, the others with the one before."""
        spans = self.split(start, end, re.escape(operator))
        starts, ends = zip(*spans)
        if len(spans) > 1:
            self.mutations.append((starts[0], starts[1], ''))
            self.mutations += [(left, right, '') for left, right in zip(ends, ends[1:])]
        return spans

    def expression(self, start, end):
        for chain in self.split(start, end, LOWER_PRECEDENCE):
            for disjunct in self.operands(*chain, '||'):
                self.operands(*disjunct, '&&')
        while (opening := self.code.find('(', start, end)) >= 0:
            start = self.after_brackets(opening)
            self.expression(opening + 1, start - 1)

    def through_semicolon(self, start):
        semicolon = self.code.find(';', start)
        if semicolon < 0:
            raise BadInput('found the end of the function, expected a semicolon')
        self.expression(start, semicolon)
        return semicolon + 1

    def block(self, brace):
        at = self.skip_space(brace + 1)
        while not self.code.startswith('}', at):
            at = self.skip_space(self.statement(at, required=False))
        return at + 1

    def control(self, head):
        body = self.after_brackets(head.end() - 1)
        self.expression(head.end(), body - 1)
        end = self.statement(body)
        if head[1] != 'if':
            return end
        if otherwise := ELSE.match(self.code, end):
            self.mutations.append((head.end(), body - 1, '1'))
            return self.statement(otherwise.end())
        self.mutations.append((head.start(), body, ''))
        return end

    def statement(self, at, required=True):
        """Returns the statement's end. Where C requires a statement, its deletion leaves an empty block."""
        code, start = self.code, self.skip_space(at)
        if code.startswith('{', start):
            return self.block(start)
        if label := LABEL.match(code, start):
            return self.statement(label.end())
        if keyword := DO.match(code, start):
            return self.through_semicolon(self.statement(keyword.end()))
        if head := CONTROL.match(code, start):
            return self.control(head)
        end = self.through_semicolon(start)
        if code[start] != ';' and not LAST_RETURN.match(code, start) and not DECLARATION.match(code, start):
            self.mutations.append((start, end, '{ }' if required else ''))
        return end


def splices(definition):
    """Yields the offset, length and replacement of each mutant. A line that would be left blank is deleted."""
    code = csource.code_only(definition)
    parser = FunctionParser(code)
    if '{' not in code or parser.block(code.index('{')) != len(code):
        raise BadInput('found a body that the parser cannot follow, expected one block of plain C')
    for start, end, replacement in parser.mutations:
        line_start, line_end = definition.rfind('\n', 0, start) + 1, definition.index('\n', end) + 1
        if (definition[line_start:start] + replacement + definition[end:line_end]).isspace():
            start, end = line_start, line_end
        yield start, end - start, replacement


def population(tree, selections):
    """The edits of each FILE or FILE:FUNCTION,FUNCTION, in that order. A function that is named twice counts once."""
    by_function = {}
    for selection in selections:
        file, colon, names = selection.partition(':')
        if colon and not re.fullmatch(r'\w+(,\w+)*', names):
            raise BadInput(f'found {selection}, expected FILE or FILE:FUNCTION,FUNCTION')
        text = csource.read(tree / file)
        for name in names.split(',') if names else csource.function_names(text):
            try:
                by_function[file, name] = list(splices(csource.find_function(text, name)[0]))
            except BadInput as error:
                raise BadInput(f'{file}:{name}: {error}')
    return [['splice', file, name, *splice] for (file, name), found in by_function.items() for splice in found]
