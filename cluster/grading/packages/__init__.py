"""Contest problem packages (ICPC, Polygon, CMS): their readers, validators and scoring."""
