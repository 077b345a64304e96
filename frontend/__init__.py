"""The build of the web page's libraries. It runs inside pip, so it uses the standard library only."""
