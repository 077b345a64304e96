---
# The JDK that javacluster 0.5.0 and earlier installed. A host keeps it, whatever the settings name.
__java_earlier_releases: {bookworm: [17], trixie: [21], jammy: [17], noble: [21], resolute: []}
