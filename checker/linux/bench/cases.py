"""Reads the table of kernel edits, and selects cases. The head of cases.toml describes the format."""
import dataclasses
import fnmatch
import re
import tomllib

CHOICES = {
    'expect': ('PASS', 'FAIL', 'CHANGED', 'INCONCLUSIVE', 'REFUSED'),
    'command': ('check', 'explore', 'replay', 'run'),
    'form': ('diff', 'stdin', 'mbox', 'latin1', 'directory', 'source'),
}


class BadInput(Exception):
    """The message says where, what was found, and what was expected."""


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    edits: list
    about: str = ''
    tags: str = ''
    expect: str = ''
    says: str = ''
    command: str = 'check'
    options: str = ''
    form: str = 'diff'
    digest: str = ''
    litmus: str = ''

    @property
    def kind(self):
        return self.name.split('.')[0]

    def matches(self, selector):
        words = [self.name, self.kind, self.expect, *self.tags.split()]
        return all(term and fnmatch.filter(words, term) for term in selector.split(','))


def parse(name, fields, earlier):
    if not isinstance(fields, dict) or not fields.get('edits'):
        raise BadInput('found no edits, expected [KIND.NAME] with a list of them')
    types = {field.name: field.type for field in dataclasses.fields(Case)[1:]}
    for key, value in fields.items():
        if key not in types:
            raise BadInput(f'found {key}, expected one of {", ".join(types)}')
        if not isinstance(value, types[key]):
            raise BadInput(f'{key}: found {value!r}, expected a {types[key].__name__}')
        if value not in CHOICES.get(key, [value]):
            raise BadInput(f'{key}: found {value}, expected one of {", ".join(CHOICES[key])}')
    try:
        re.compile(fields.get('says', ''))
    except re.error as error:
        raise BadInput(f'says: found {error}, expected a regular expression')
    edits = []
    for edit in fields['edits']:
        match edit:
            case ['as', str(other)] if other in earlier:
                edits += earlier[other].edits
            case [str(operation), *_] if operation != 'as':
                edits.append(edit)
            case _:
                raise BadInput(f"found {edit!r}, expected ['OPERATION', ...] or ['as', 'EARLIER CASE']")
    return Case(name, **fields | {'edits': edits})


def load(path):
    try:
        kinds = tomllib.loads(path.read_text())
    except ValueError as error:
        raise BadInput(f'{path}: found "{error}", expected TOML')
    cases = {}
    for kind, members in kinds.items():
        if not isinstance(members, dict):
            raise BadInput(f'{path}: found {kind}, expected [KIND.NAME]')
        for member, fields in members.items():
            name = f'{kind}.{member}'
            try:
                cases[name] = parse(name, fields, cases)
            except BadInput as error:
                raise BadInput(f'{path}: {name}: {error}')
    return list(cases.values())


def select(cases, selectors):
    for selector in selectors:
        if not any(case.matches(selector) for case in cases):
            raise BadInput(f'{selector}: found no case, expected a name, kind, verdict or tag that `list` prints')
    return [case for case in cases if any(map(case.matches, selectors))]
