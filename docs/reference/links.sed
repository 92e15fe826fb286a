# The links of a page of docs/, from where script/docs puts it.
s|\(\.\./include/hearsay/(\w+)\.h\)|(\1_8h.html)|g
s|\(\.\./examples/|(../../examples/|g
s|\[([^]]+)\]\(([a-z-]+\.md)\)|<a href="../../docs/\2">\1</a>|g
s|\[([^]]+)\]\(#[a-z0-9-]+\)|"\1"|g
