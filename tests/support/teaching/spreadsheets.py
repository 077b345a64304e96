"""Spreadsheets for tests: files that LibreOffice has saved, and minimal ones with any cells."""

from pathlib import Path

from tests.support.projects.zips import zip_bytes

SAVED = [Path(__file__).parent / f"workbooks/class.{suffix}" for suffix in ("xlsx", "ods", "xls")]
"""Saved by LibreOffice 7.4, with the sheets `Notes` (hidden), `2026`, and `2027`, which was open."""

SAVED_STUDENTS = [("20270000417", "Zoë Groß"), ("007", "Bo Kim")]
"""The rows of the sheet `2027`. The first ID is a number, and the second a text."""

_KINDS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
_link = f'<Relationship Id="{{}}" Type="{_KINDS}/{{}}" Target="{{}}"/>'.format
XLSX_LINKS = f"<Relationships>{_link('a', 'officeDocument', 'xl/workbook.xml')}</Relationships>"


def ods(sheets, repeat=1):
    """Return a file with the rows of each sheet, and without a saved view."""

    def cell(value):
        kind = 'string"' if isinstance(value, str) else f'float" office:value="{value}"'
        start = f'<table:table-cell table:number-columns-repeated="{repeat}" office:value-type="{kind}>'
        return f"{start}<text:p>{value}</text:p></table:table-cell>"

    def table(name):
        start = f'<table:table-row table:number-rows-repeated="{repeat}">'
        rows = "".join(f"{start}{''.join(map(cell, row))}</table:table-row>" for row in sheets[name])
        return f'<table:table table:name="{name}">{rows}</table:table>'

    return zip_bytes(
        {
            "mimetype": "application/vnd.oasis.opendocument.spreadsheet",
            "META-INF/manifest.xml": "<manifest:manifest/>",
            "content.xml": f"<office:spreadsheet>{''.join(map(table, sheets))}</office:spreadsheet>",
        }
    )


def xlsx(sheets):
    """Return a file with the rows of each sheet, and without a saved view."""

    def cell(value):
        if isinstance(value, str):
            return f'<c t="inlineStr"><is><t>{value}</t></is></c>'
        return f"<c><v>{value}</v></c>"

    def worksheet(rows):
        table = "".join(f"<row>{''.join(map(cell, row))}</row>" for row in rows)
        return f"<worksheet><sheetData>{table}</sheetData></worksheet>"

    names = "".join(f'<sheet name="{name}" r:id="{name}"/>' for name in sheets)
    links = "".join(_link(name, "worksheet", f"worksheets/{name}.xml") for name in sheets)
    return zip_bytes(
        {
            "_rels/.rels": XLSX_LINKS,
            "xl/workbook.xml": f'<workbook xmlns:r="{_KINDS}"><sheets>{names}</sheets></workbook>',
            "xl/_rels/workbook.xml.rels": f"<Relationships>{links}</Relationships>",
            **{f"xl/worksheets/{name}.xml": worksheet(rows) for name, rows in sheets.items()},
        }
    )
