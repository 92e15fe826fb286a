"""The library's reference (script/docs) is complete and has no broken link."""
import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent


def test_every_public_name_is_in_the_reference_and_every_link_leads_somewhere():
    done = subprocess.run([ROOT / "script/docs"], capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    reference = ROOT / "build/reference"
    pages = {page.name: page.read_text() for page in reference.glob("*.html")}
    for header in (ROOT / "include/hearsay").glob("*.h"):
        page = pages[header.name.replace("_", "__").replace(".h", "_8h.html")]
        for name in re.findall(r"^(?:struct|class|enum class|concept|using) (\w+)\b(?! *;)", header.read_text(), re.M):
            assert re.search(rf"\b{name}\b", page), f"{header.name}: {name}"
    missing = {(name, link) for name, page in pages.items() for link in re.findall(r'href="([^"#:]+)["#]', page)
               if not (reference / link).exists()}
    assert not missing
