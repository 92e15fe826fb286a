# The links of a page of docs/, from where script/docs puts it.
# Doxygen doubles an underscore in the name of a page.
s|\(\.\./include/hearsay/([a-z]+)_([a-z]+)\.h\)|(\1__\2_8h.html)|g
s|\(\.\./include/hearsay/(\w+)\.h\)|(\1_8h.html)|g
s|\(\.\./examples/|(../../examples/|g
s|\[([^]]+)\]\(([a-z-]+\.md)\)|<a href="../../docs/\2">\1</a>|g
s|\[([^]]+)\]\(#[a-z0-9-]+\)|"\1"|g
