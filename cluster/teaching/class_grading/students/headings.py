"""Classifies the column names of a class list. Letter case, accents and punctuation do not count."""

from __future__ import annotations

import re
from collections.abc import Sequence

from cluster.teaching.scoring.gradebook.student_identity import split_words

_QUALIFIERS = re.compile(
    "(?:student|learner|candidate|participant|pupil|university|school|institutional|official|primary|legal)s?"
)
"""Words that add nothing to a heading: `Student's name` is `Name`."""

_ID = re.compile(
    # Numbers of students
    "id|identifier|idn(?:umber|o|r|ummer)|[su]id|uin|emplid|orgdefinedid|(?:sis)?userid|perm"
    "|(?:registration|reg|roll|enroll?ment|matric(?:ulation)?)(?:number|no|id)"
    "|matrikel(?:nummer|nr)?|mtknr|matr?nr|matricul[ae]|matricola|dni"
    "|n(?:o|um|umero)?d?etudiant|numerod?identification|studentnummer|学号|學號|学籍番号|학번"
    # Logins
    "|(?:sis)?login(?:id|name)?|username|netid|benutzername|anmeldename|kennung|nutzername|identifiant"
    "|nomdutilisateur|(?:nombrede)?usuario|gebruikersnaam"
    # Addresses
    "|e?mail(?:address|adresse|adres|id)?|(?:adressede)?courriel|adressee?mail"
    "|(?:direccionde)?correo(?:electronico)?"
)
_QUALIFIED_NUMBER = re.compile("n(?:umber|um|o|r)|code")
"""`Student number` identifies a student. `Number` may be a seat or a row."""

_POSSIBLE_ID = re.compile(
    r"(?i:(?<![^\W_])(?:id|number|login|user.?name|e-?mail)(?![^\W_])|matrikel)|(?<=[a-zA-Z])I[Dd]\b"
)

_FULL_NAME = re.compile(
    "(?:full|display|sortable)name|nameof(?:the)?|vollstandigername|nomcomplet|nom(?:bre|e)completo"
    "|姓名|氏名|фио|(?:last|sur)(?:name)?first(?:name)?(?:middle)?|namevorname"
    "|(?:schuler|teilnehmer)(?:in)?|studentin|studierender?|eleve|etudiante?|alumn[oa]|estudiante"
)
_NAME = re.compile("name|nom|naam|namn|navn|이름")
"""A full name, or the family name if there is a column of given names."""

_GIVEN_NAME = re.compile(
    "first(?:name)?(?:middle)?|(?:given|fore|vor|f)names?|prenom|nombres?|nome|voornaam|for?namn|imie|имя"
)
_MIDDLE_NAME = re.compile("middle(?:name)?|tussenvoegsel")
_FAMILY_NAME = re.compile(
    "last|(?:last|family|sur|nach|familien|l)name|nomdefamille|apellidos?|cognome|sobrenome|achternaam"
    "|efternamn|nazwisko|фамилия"
)


def normalize_heading(heading: str) -> str:
    """Return a heading as it is compared: `student_id` is `StudentID`."""
    return "".join(split_words(heading))


def is_id_heading(heading: str) -> bool:
    """Whether a heading is known to mean a student's number, login or address."""
    whole = normalize_heading(heading)
    rest = _QUALIFIERS.sub("", whole)
    return bool(
        _ID.fullmatch(whole) or _ID.fullmatch(rest) or (rest != whole and _QUALIFIED_NUMBER.fullmatch(rest))
    )


def may_be_id_heading(heading: str) -> bool:
    """Whether a heading has a word for an ID, as `Campus ID` has, but also `Seat number`."""
    return bool(_POSSIBLE_ID.search(heading))


def find_name_columns(header: Sequence[str]) -> tuple[int, ...]:
    """Return the columns that together are a student's name, the given name first."""
    keys = [normalize_heading(each) for each in header]
    keys = ["fullname" if key == "student" else _QUALIFIERS.sub("", key) for key in keys]

    def find(pattern: re.Pattern[str]) -> list[int]:
        return [at for at, key in enumerate(keys) if pattern.fullmatch(key)][:1]

    given = find(_GIVEN_NAME)
    family = find(_FAMILY_NAME)
    full = find(_FULL_NAME)
    if given and family:
        return (*given, *find(_MIDDLE_NAME), *family)
    plain = find(_NAME)
    if plain and (given or family):
        return (*given, *plain, *family)
    return tuple(plain or full or given or family)


def count_known_headings(row: Sequence[str]) -> int:
    """Return how many cells of a row are headings of an ID or a name."""
    return sum(map(is_id_heading, row)) + len(find_name_columns(row))
